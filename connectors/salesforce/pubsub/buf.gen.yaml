# This protocol is Salesforce's, so it is not part of the module in proto/. Paths start at the repository's root.
version: v2
inputs:
  - directory: connectors/salesforce/pubsub
plugins:
  - local: protoc-gen-go
    out: connectors/salesforce/pubsub
    opt: paths=source_relative
  - local: protoc-gen-go-grpc
    out: connectors/salesforce/pubsub
    opt: paths=source_relative
