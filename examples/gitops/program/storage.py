from gluster_stack import deploy

deploy()
