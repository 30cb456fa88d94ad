"""Settings of Sphinx for the documentation site: `make docs`.

The source folder is the repository, so a link between two Markdown files works on the code host, in
an editor and in the site.
"""

project = "WRaft for Python"
project_copyright = "the authors of WRaft, Apache License 2.0"

extensions = [
    "myst_parser",
    "sphinx.ext.autodoc",
    "tools.documentation.aliases",
    "tools.documentation.command_lines",
    "tools.documentation.navigation",
    "tools.documentation.references",
    "tools.documentation.site_builder",
]
root_doc = "docs/index"
include_patterns = [
    "*.md",
    "docs/**.md",
    "packages/*/README.md",
    "apps/*/README.md",
    "examples/README.md",
    "examples/*/README.md",
    "deploy/**.md",
    "benchmarks/README.md",
]
exclude_patterns = [".*", "build", "node_modules", "tests", "README.md", "**/src", "docs/_*"]

# ----------------------------------------------------------------------------------------- Markdown
myst_heading_anchors = 3
myst_enable_extensions = ["deflist"]

# ------------------------------------------------------------------------------------ API reference
default_role = "code"  # docstrings write `name`
autodoc_default_options = {"members": True, "member-order": "bysource"}
autodoc_mock_imports = ["js", "pyodide", "pyodide_js", "_pyodide"]
autodoc_preserve_defaults = True
maximum_signature_line_length = 80
python_use_unqualified_type_names = True
add_module_names = False

# A type in a signature may be private or of another project, and then has no link.
nitpick_ignore_regex = [("py:(class|obj|data)", ".*"), ("py:exc", r"(ssl|msgspec)\..*")]

# --------------------------------------------------------------------------------------------- HTML
html_theme = "furo"
html_title = "WRaft for Python"
html_logo = html_favicon = "_static/logo.svg"
html_static_path = ["_static"]
html_css_files = ["site.css"]
html_copy_source = False
html_show_sphinx = False
html_show_search_summary = False  # it would be fetched, which a browser refuses for files on disk
html_theme_options = {
    "light_css_variables": {"color-brand-primary": "#2159a8", "color-brand-content": "#2159a8"},
    "dark_css_variables": {"color-brand-primary": "#7db2f7", "color-brand-content": "#7db2f7"},
}
pygments_dark_style = "github-dark"
