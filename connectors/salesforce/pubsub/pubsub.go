// Package pubsub has the part of Salesforce's Pub/Sub API that a subscriber needs: the
// gRPC methods Subscribe and GetSchema of the service eventbus.v1.PubSub.
//
// The messages follow pubsub_api.proto in https://github.com/forcedotcom/pub-sub-api.
// pubsub.proto declares only the fields that are used.
//
// Within connectors, it may import connectors and kit/...
package pubsub

import "strings"

// Names of the metadata that authenticates a call.
const (
	HeaderToken    = "accesstoken"
	HeaderInstance = "instanceurl"
	HeaderTenant   = "tenantid"
)

// Topic returns the channel with the change events of an object.
func Topic(sobject string) string {
	if stem, custom := strings.CutSuffix(sobject, "__c"); custom {
		sobject = stem + "__"
	}
	return "/data/" + sobject + "ChangeEvent"
}
