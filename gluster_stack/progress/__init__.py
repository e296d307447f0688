"""What `pulumi preview` and a waiting `pulumi up` tell the operator."""
