"""The rules of the shell. They expose facts, and cannot reach the DOM or show a message."""
