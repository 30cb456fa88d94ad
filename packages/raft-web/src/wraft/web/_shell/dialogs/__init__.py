"""The menu and the dialogs that the status bar opens."""
