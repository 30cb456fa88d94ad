"""The objects through which a program uses a cluster.

`node` is a member, and `admin` its operations. `viewer` is a read-only replica, `clients` serves
programs that are not members, and `log_tail` decodes the log for display.
"""
