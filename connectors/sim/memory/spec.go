package memory

import (
	"cmp"
	"context"

	"github.com/entente-sync/entente/connectors"
)

// Client is the one-record-at-a-time API of a Connector. Tests that drive the
// agent's core directly use it, and wrap it to add behavior.
type Client interface {
	List(ctx context.Context, cursor connectors.Cursor, limit int) (connectors.Page, error)
	ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error)
	WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error)
}

// Scope selects the records of an object.
type Scope struct {
	Project string `yaml:"project" doc:"name of the project; default is the unnamed one"`
}

const objectType = "ticket"

// Spec returns a connector spec for the system. A connection writes as
// Env.Auth.Username, or as the system's account if that is empty.
func (s *System) Spec() connectors.Spec {
	return connectors.Spec{
		Name: "memory", Title: "Memory", Objects: []string{objectType}, Scope: Scope{}, Setup: connectors.Setup{IsGeneric: true},
		Auth: []connectors.AuthMethod{connectors.AuthNone, connectors.AuthToken, connectors.AuthBasic},
		Open: func(env connectors.Env) (connectors.Connection, error) {
			return connection{&Connector{s: s, account: cmp.Or(env.Auth.Username, syncAccount), secret: &env.Auth.Secret}}, nil
		},
	}
}

// Object returns [System.Connector], as an [AckConnector] if Config.Ack is set.
func (s *System) Object() connectors.Object { return s.Connector().object() }

func (c *Connector) object() connectors.Object {
	if c.s.cfg.Ack {
		return AckConnector{c}
	}
	if c.s.cfg.LinkSlots > 0 {
		return LinkConnector{c}
	}
	return c
}

type connection struct{ c *Connector }

func (conn connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type != "" && cfg.Type != objectType {
		return nil, connectors.BadSetting(conn.c.s.name, "object", "unknown object type %q; the only one is %q", cfg.Type, objectType)
	}
	return conn.c.In(connectors.Settings[Scope](cfg.Scope).Project).object(), nil
}

func (connection) Close() error { return nil }
