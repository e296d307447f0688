# The stack "dev": small, and nearly ready for Google Cloud. `make up` runs a copy of it on the lab.
config:
  gluster-stack:nodeCount: 4
  gluster-stack:replication: 2
  gluster-stack:diskSizeGb: 10
  gluster-stack:sampleApp: "true"
  gluster-stack:statusPage: "true"
  gluster-stack:protectDisks: "false"
  gluster-stack:image: gluster-stack:dev
  gcp:project: gluster-lab
  gcp:zone: us-central1-b
# On Google Cloud change, by `pulumi config set KEY VALUE`:
#   gcp:project                   your project
#   gcp:zone                      the zone of your cluster's machines
#   gluster-stack:image           the image as your cluster can pull it (docs/google.md)
#   gluster-stack:diskSizeGb      the size you need; 1000 is the default
#   gluster-stack:protectDisks    true, once the data matters
#   gluster-stack:kubeContext     the context `gcloud container clusters get-credentials` made
