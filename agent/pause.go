package agent

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/hubsync"
	"github.com/entente-sync/entente/agent/core/pauses"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/adminhttp"
	"github.com/entente-sync/entente/proto/pact"
)

// noticeBytesMax bounds what other sites are told of a pause.
const noticeBytesMax = 500

// Pause implements admin.Agent.
func (a *Agent) Pause(v admin.PauseVerb) ([]admin.Pause, error) {
	if v.Verb != "pause" && v.Verb != "resume" {
		return nil, fmt.Errorf("%w: no verb %q (known: pause, resume)", admin.ErrInvalid, v.Verb)
	}
	if len(v.Notice) > noticeBytesMax {
		return nil, fmt.Errorf("%w: the notice has %d bytes, limit %d", admin.ErrInvalid, len(v.Notice), noticeBytesMax)
	}
	var untilMillis int64
	if v.Until != nil {
		untilMillis = v.Until.UnixMilli()
	}
	systems := a.called(v.Name)
	if len(systems) == 0 {
		return nil, &adminhttp.Error{
			Status: http.StatusNotFound, Code: "pause.unknown", Message: fmt.Sprintf("this agent has no system, binding or pact %q", v.Name),
			Next: "entente status", Impact: adminhttp.Impact{Scope: "agent", Who: "you", Retried: "no", Lost: "no"},
		}
	}
	for _, s := range systems {
		_, err := a.ask(func(now int64) event.Event {
			if v.Verb == "resume" {
				return event.ResumeCommand{NowMillis: now, System: s.Name}
			}
			return event.PauseCommand{NowMillis: now, System: s.Name, UntilMillis: untilMillis, By: v.By, Reason: v.Reason, Notice: v.Notice}
		})
		if err != nil {
			return nil, err
		}
		a.config.Log.Info("audit: a word on a pause", "verb", v.Verb, "system", s.Name, "by", v.By, "reason", v.Reason)
	}
	return a.paused()
}

// firstPauses are those that the agent is to begin with.
func (a *Agent) firstPauses() (out []event.PauseCommand) {
	if a.config.PausedBy == "" {
		return nil
	}
	for _, s := range a.config.Systems {
		out = append(out, event.PauseCommand{System: s.Name, By: a.config.PausedBy, Reason: "the agent was started paused"})
	}
	return out
}

// called returns the systems that a name stands for: its own, its binding's or its
// pact's; all for "".
func (a *Agent) called(name string) (out []*System) {
	for i := range a.config.Systems {
		s := &a.config.Systems[i]
		if name == "" || name == s.Name || name == s.Binding.Name() || name == string(s.Binding.Pact()) {
			out = append(out, s)
		}
	}
	return out
}

// paused lists what is paused.
func (a *Agent) paused() ([]admin.Pause, error) {
	out := []admin.Pause{}
	err := a.store.View(func(tx store.Tx) error {
		for i := range a.config.Systems {
			p, err := a.pauseOf(tx, &a.config.Systems[i])
			if err != nil {
				return err
			}
			if p != nil {
				out = append(out, *p)
			}
		}
		return nil
	})
	return out, err
}

// pauseOf returns the pause of a system, nil while it is not paused.
func (a *Agent) pauseOf(tx store.Tx, s *System) (*admin.Pause, error) {
	p, ok, err := pauses.Get(tx, s.Name)
	if err != nil || !ok {
		return nil, err
	}
	return &admin.Pause{
		Here: string(a.config.Site), System: s.Name, Pact: string(s.Binding.Pact()),
		Since: time.UnixMilli(p.SinceMillis).UTC(), Until: unixTime(p.UntilMillis), By: p.By, Reason: p.Reason, Notice: p.Notice,
	}, nil
}

// pausedElsewhere lists the pauses that other agents of a pact have told of.
func (a *Agent) pausedElsewhere(tx store.Tx, of *pact.Pact) (out []admin.Pause, err error) {
	all, err := hubsync.AnnouncedPauses(tx, of, a.config.Now().UnixMilli())
	for _, p := range all {
		one := admin.Pause{
			Here: string(p.Author.Site), System: p.System, Pact: string(of.Name),
			Since: time.UnixMilli(p.SinceMillis).UTC(), Until: unixTime(p.UntilMillis), Notice: p.Notice,
		}
		_, odd := json.Marshal(one) // no time that a partner makes up may break the status
		if odd == nil && (p.Author.Site != a.config.Site || p.Author.Agent != a.config.Name) {
			out = append(out, one)
		}
	}
	return out, err
}

// pauses says for people what is paused. That is no failure: somebody wanted it, and
// no restart ends it.
func (a *Agent) pauses() []string {
	all, err := a.paused()
	if err != nil {
		return []string{"what is paused cannot be read: " + err.Error()}
	}
	out := make([]string, len(all))
	for i := range all {
		out[i] = fmt.Sprintf("system %s is paused since %s by %s", all[i].System, all[i].Since.Format(time.RFC3339), all[i].By)
	}
	return out
}
