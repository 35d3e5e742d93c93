"""The machines of a simulated run besides its nodes: their processes, disks and connections.

An application's processes, the servers that it uses, a workload's clients and the operator are all
hosted here. They differ only in their role, and in who watches their ends.
"""
