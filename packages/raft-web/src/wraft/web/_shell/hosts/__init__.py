"""The owners of a page, which choose the cluster and lock it for their tab."""
