package pactfile

import (
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/proto/pact"
)

// Schema describes the files that Load reads.
func Schema() *yamlfile.Schema {
	return yamlfile.Shapes{
		"type":  yamlfile.Words(pact.Types()...),
		"share": yamlfile.Words(shared...),
		"conflict": yamlfile.Either(yamlfile.Words(policies...),
			&yamlfile.Schema{Type: "string", Title: "prefer SITE", Pattern: "^prefer [a-z0-9-]+$"}),
		"visibility": yamlfile.Words(pact.Visibilities()...),
		"limit":      {Type: "integer", Minimum: new(int)},
	}.Describe(Kind, "what sites agree to share: one version, accepted by every member", file{})
}

// What a pact may say, for schemas and suggestions.
var (
	shared   = []string{"email"}
	policies = []string{string(pact.PolicyNewest), string(pact.PolicyAsk), string(pact.PolicyMerge)}
)
