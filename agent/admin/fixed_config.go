package admin

import (
	"context"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// FixedConfig is the ConfigService of an agent that was not configured from files.
type FixedConfig struct{}

// ReloadConfig always fails.
func (FixedConfig) ReloadConfig(context.Context, *adminv1.ReloadConfigRequest) (*adminv1.ReloadConfigResponse, error) {
	return nil, adminrpc.Refusedf("config.no_file", "this agent was not started from a configuration file").
		WithHint("change its rules on the command line").WithCommand("entente sync apply")
}
