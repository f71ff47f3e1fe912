package postgres

import (
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// poolConfig translates env to the driver's configuration, except for the
// password. It overrides the address, credentials, TLS settings and session
// parameters that the driver takes from PG* environment variables.
func poolConfig(env connectors.Env) (*pgxpool.Config, error) {
	server, err := sqlkit.ParseServer(env, "5432", "postgres", "postgresql")
	if err != nil {
		return nil, err
	}
	config, err := pgxpool.ParseConfig("host=localhost user=entente sslmode=disable target_session_attrs=any")
	if err != nil {
		return nil, env.BadSetting("url", "a PG* environment variable is invalid: %v", err)
	}
	c := config.ConnConfig
	c.Host, c.Port, c.Database = server.Host, server.Port, server.Database
	c.User, c.Password = env.Auth.Username, ""
	c.TLSConfig, c.Fallbacks = server.TLS, nil
	c.ConnectTimeout = env.Timeout
	c.DialFunc = netguard.New(server.Host, env.Network.AllowPrivate).DialContext
	c.RuntimeParams = map[string]string{"application_name": "entente", "client_encoding": "UTF8"}
	return config, nil
}
