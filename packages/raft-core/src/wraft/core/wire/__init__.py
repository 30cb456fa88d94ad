"""Messages between members, and their bytes.

Old members and newer ones read each other's messages. Imports only the modules at the top.
"""
