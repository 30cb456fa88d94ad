"""Builds a view that is a JavaScript module."""

import shutil
import subprocess

from wraft.web._tools.builder import BuildError, Say
from wraft.web._tools.builder.inspection import write_types
from wraft.web._tools.builder.project import App, is_hidden, private_in
from wraft.web._tools.builder.pyodide import npm_install


def prepare_view(app: App, say: Say) -> None:
    """Update the types, and install the npm packages if there are none.

    :raises BuildError: either step fails
    """
    write_types(app)
    if not (app.folder / "node_modules").exists():
        say("installing the view's packages with npm")
        npm_install(app.folder)


def build_view(app: App, say: Say) -> None:
    """Run the script "build". It runs every time, so neither types nor bundle can be stale."""
    prepare_view(app, say)
    command = [shutil.which("npm") or "npm", "run", "--silent", "build"]
    done = subprocess.run(command, cwd=app.folder, capture_output=True, text=True, check=False)  # noqa: S603  (the app's own build)
    if done.returncode:
        raise BuildError(f"`npm run build` failed in {app.folder}:\n{done.stdout}{done.stderr}")


def view_files(app: App) -> dict[str, bytes]:
    """Return the files in the view's folder, by relative path.

    :raises BuildError: the view does not exist
    """
    if app.view is None:
        return {}
    if not app.view.is_file():
        raise BuildError(
            f"The view {app.view} does not exist. Build it first, or set view_source so that "
            "`wraft web build` runs `npm run build`"
        )
    folder = app.view.parent
    is_private = private_in(app.folder)
    paths = {path.relative_to(folder).as_posix(): path for path in sorted(folder.rglob("*"))}
    public = (name for name, path in paths.items() if path.is_file() and not is_hidden(name))
    return {name: paths[name].read_bytes() for name in public if not is_private(paths[name])}
