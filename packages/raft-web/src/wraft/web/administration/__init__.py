"""The user's decisions about the cluster: replace or remove a member, force a new cluster.

None of them is ever made by the program. Imports `document` and what stands below it.
"""
