// Pulumi's Kubernetes provider. Its own main embeds generated files that its Go module lacks.
package main

import (
	"fmt"

	"github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/provider"
	"github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/version"
)

func main() {
	// A Python program has its types from the SDK, so the schema can be empty.
	schema := fmt.Appendf(nil, `{"name": "kubernetes", "version": %q}`, version.Version)
	provider.Serve("kubernetes", version.Version, schema, nil)
}
