// The front page offers both kinds of list only if the site has keepers. The build cannot know that,
// because site.json may be edited afterwards.
const response = await fetch("site.json", { cache: "no-cache" });
const { keepers = [] } = await response.json();
for (const one of document.querySelectorAll("[data-needs-keepers]")) one.hidden = !keepers.length;
