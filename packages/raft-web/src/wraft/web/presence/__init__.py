"""Who is here now: the people's names and colours, and what each of them does.

May import `document` and what stands below it, and `wraft.core`.
"""
