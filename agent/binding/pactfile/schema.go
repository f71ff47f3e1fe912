package pactfile

import (
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Schema returns the JSON Schema of a pact file.
func Schema() *yamlfile.Schema {
	return yamlfile.Shapes{
		"type":       yamlfile.Enum(pact.Types()...),
		"part":       yamlfile.Enum(pact.PartTypes()...),
		"encryption": yamlfile.Enum(encryptionValues...),
		"share":      yamlfile.Enum(shareValues...),
		"conflict": yamlfile.AnyOf(yamlfile.Enum(policies...),
			&yamlfile.Schema{Type: "string", Title: "prefer SITE", Pattern: "^prefer [a-z0-9-]+$"}),
		"visibility": yamlfile.Enum(pact.Visibilities()...),
		"dialect":    yamlfile.Enum(pact.Dialects()...),
		"action":     yamlfile.Enum(pact.Actions()...),
		"generator":  yamlfile.Enum(pact.Generators()...),
		"limit":      {Type: "integer", Minimum: new(int)},
	}.Describe(Kind, "the contract between sites: the shared record types, their fields and permissions. Every member must accept the same version", file{})
}

const encryptionOff = "off"

// The keywords of the encryption, share and conflict keys.
var (
	encryptionValues = []string{"on", encryptionOff}
	shareValues      = []string{"email"}
	policies         = []string{string(pact.PolicyNewest), string(pact.PolicyAsk), string(pact.PolicyMerge)}
)
