"""The transport for browser windows. Requires Pyodide."""
