"""Times each feature beside etcd or a baseline, and beside another version of WRaft."""
