"""What runs inside the processes of an application. It imports nothing else of the package."""
