// Leaves the front page for the site's only app. Some hosts answer every unknown path with the front
// page, where an inline redirect would loop forever. This file is not found from such a path.
location.replace(document.currentScript.dataset.app + location.search + location.hash);
