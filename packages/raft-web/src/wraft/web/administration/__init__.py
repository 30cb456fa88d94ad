"""The user's decisions about the cluster: replace or remove a member, recover a lost majority.

None of them is ever made by the program. Imports `notices`, `page` and `storage`.
"""
