"""Compares members in processes with PySyncObj and etcd: `python -m benchmarks.servers`.

`__main__` chooses what is measured. `members` runs Python processes that make their own requests,
`clients` runs `wraft run` and `etcd` runs etcd, both with clients. Each is a `system` to the
others.
"""
