"""Connection codes: two members connect without an introducer, because people carry the signals.

Imports the mesh, which takes the connection over, and what stands below it.
"""
