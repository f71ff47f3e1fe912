package daemon

import (
	"context"
	"log/slog"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/health/notify"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// setupLoader implements run.Loader.
type setupLoader struct {
	*config.AgentLoader
	log     *slog.Logger
	process *Process
}

func (l setupLoader) Load() (agent.Setup, error) {
	loaded, err := l.AgentLoader.Load()
	if err != nil {
		return agent.Setup{}, err
	}
	return l.setup(loaded)
}

func (l setupLoader) setup(loaded *config.Agent) (agent.Setup, error) {
	renewer := &credentials.Renewer{Credentials: loaded.Credentials, Hub: credentials.Hub{Addresses: loaded.Config.Hub, Dialer: loaded.Dialer}, Log: l.log}
	tasks := []func(context.Context){l.notificationTask(loaded.Notifications), renewer.Run, func(ctx context.Context) {
		hubs := map[string]pacts.Hub{}
		for _, h := range loaded.Config.FurtherHubs {
			hubs[h.Name] = pacts.NewHub(func() ([]string, uplink.Dialer) { return h.Addresses, h.Dial })
		}
		l.process.Pacts.Follow(ctx, hubs)
	}}
	tasks = append(tasks, func(context.Context) { l.process.console.Update(loaded.DisplayName, loaded.Console.OIDC) })
	if loaded.Secrets.Key != nil {
		tasks = append(tasks, func(ctx context.Context) { keepEncrypted(ctx, loaded.Secrets, l.log) })
	}
	for _, h := range loaded.FurtherHubs {
		if _, err := h.Credentials.Install(); err != nil {
			return agent.Setup{}, err
		}
		tasks = append(tasks, (&credentials.Renewer{Credentials: h.Credentials, Hub: h.Hub, Log: l.log.With("hub", h.Name)}).Run)
	}
	return agent.Setup{Config: loaded.Config, Tasks: tasks, ManualReload: loaded.ManualReload}, nil
}

// keepEncrypted encrypts the secret files that an operator writes, until ctx ends.
func keepEncrypted(ctx context.Context, secrets config.Secrets, log *slog.Logger) {
	const interval = 2 * time.Second
	var failing bool
	for settled := time.Duration(0); ctx.Err() == nil; settled = interval { // the files have just been loaded
		err := secrets.EncryptNamed(settled)
		if err != nil && !failing {
			log.Warn("cannot encrypt a secret file; retrying. Make it writable, or encrypt it with age", "error", err)
		}
		failing = err != nil
		retry.Sleep(ctx, interval)
	}
}

// notificationTask returns a function that sends notifications until its context ends.
func (l setupLoader) notificationTask(c notify.Config) func(context.Context) {
	c.Log, c.Failures = l.log, &l.process.notifications
	return func(ctx context.Context) { notify.Run(ctx, c) }
}
