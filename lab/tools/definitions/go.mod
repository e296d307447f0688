// Nothing is built from these modules. The tests take their CustomResourceDefinitions.
module gluster-stack.invalid/lab/tools/crds

go 1.26.3

require (
	github.com/GoogleCloudPlatform/prometheus-engine v0.19.4
	github.com/prometheus-operator/prometheus-operator v0.88.0
)
