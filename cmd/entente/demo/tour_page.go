package demo

import (
	"cmp"
	"context"
	"embed"
	"html/template"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

//go:embed *.html
var tourFiles embed.FS

type pageView struct {
	tourConfig
	Sides [2]*sideView
	Steps []stepView
	// Current names the first step that is not done, and Previous the one before it. Both may be "".
	Current, Previous string
	// GapSide is the side of Config.Gap.
	GapSide *sideView
	// Rows has the tickets, and Hidden counts the others.
	Rows   []row
	Hidden int
}

type stepView struct {
	Name, Label string
	Number      int
	Done        bool
}

type sideView struct {
	*company
	Tone  web.Tone
	State string
	// Syncing means that the agent has a system, which can be paused.
	Syncing, Paused bool
	Holds           uint32
	Choices         map[string][]string
	// Ticket is the tour's ticket. It may have no key.
	Ticket   simkit.Ticket
	Records  []recordCount
	Settings []setting
}

type recordCount struct {
	Type  simkit.RecordType
	Count int
}

type setting struct{ Label, Value string }

// newSite returns the handler of the start page and its static files.
func (s *server) newSite() http.Handler {
	site := web.NewSite(web.Config{})
	views := site.Parse(tourFiles, template.FuncMap{"choices": choices})
	site.HandlePublic("GET /{$}", func(r *web.Request) (web.Response, error) {
		return views.Page("page.html", "Demo", s.view(r.Context())).Live(), nil
	})
	return site
}

// choices returns the options of a list, which always include the current value.
func choices(values []string, current string) (options []web.Option) {
	if !slices.Contains(values, current) {
		values = append([]string{current}, values...)
	}
	for _, v := range values {
		options = append(options, web.Option{Value: v, Label: cmp.Or(v, "None")})
	}
	return options
}

func (s *server) view(ctx context.Context) *pageView {
	v := &pageView{tourConfig: s.tourConfig}
	done := s.progress(ctx)
	for i, step := range s.steps() {
		v.Steps = append(v.Steps, stepView{step.name, step.label, i + 1, done[step.name]})
		if v.Current == "" && done[step.name] {
			v.Previous = step.name
		} else if v.Current == "" {
			v.Current = step.name
		}
	}
	var pair [2]simkit.Ticket
	if s.Guided {
		pair = s.pair(ctx)
	}
	for i, side := range s.sides {
		v.Sides[i] = &sideView{company: side, Ticket: pair[i], Settings: side.Connection.settings()}
		v.Sides[i].readAgent(ctx)
		v.Sides[i].readSystem()
		if s.Gap != nil && s.Gap.Site == side.Site {
			v.GapSide = v.Sides[i]
		}
	}
	v.Rows, v.Hidden = s.rows(ctx, v.Sides)
	return v
}

func (v *sideView) readAgent(ctx context.Context) {
	status, err := v.api.Status(ctx)
	v.Syncing = len(status.GetSystems()) > 0 && !slices.ContainsFunc(status.Systems, func(s *adminv1.SystemStatus) bool {
		return s.Pause.GetReason() == admin.ReasonAwaitStart
	})
	v.Paused = v.Syncing && slices.ContainsFunc(status.Systems, func(s *adminv1.SystemStatus) bool { return s.Pause != nil })
	v.Holds = status.GetHolds()
	switch {
	case err != nil:
		v.Tone, v.State = web.ToneBad, "Entente does not answer"
	case !v.Syncing:
		v.Tone, v.State = web.ToneWait, "Not syncing yet"
	case v.Paused:
		v.Tone, v.State = web.TonePause, "Paused"
	case v.Holds > 0:
		v.Tone, v.State = web.ToneWarn, "Needs you"
	case !status.Ready:
		v.Tone, v.State = web.ToneWait, "Waiting"
	default:
		v.Tone, v.State = web.ToneOK, "Syncing"
	}
}

func (v *sideView) readSystem() {
	if !v.HasTickets {
		v.server.Edit(func(e simkit.Editor) {
			for _, t := range e.Types() {
				v.Records = append(v.Records, recordCount{t, len(e.Rows(t.Pact, t.Record))})
			}
		})
		return
	}
	v.server.Use(func(t simkit.Tracker) { v.Choices = t.Choices() })
}

// settings returns the values that the setup wizard asks for.
func (c tourConnection) settings() []setting {
	specs, _ := all.Specs() // the demo has started with them
	labels := specs[c.Connector].Setup.SignInWith(connectors.AuthMethod(c.Method))
	settings := []setting{
		{"Address", c.URL},
		{"Sign-in method", labels.Method},
		{cmp.Or(labels.User, "User name"), c.Username},
		{"Client ID", c.ClientID},
		{"Token URL", c.TokenURL},
		{cmp.Or(labels.Secret, "Secret"), c.Secret},
	}
	for _, values := range []map[string]string{c.Options, c.Scope} {
		for _, key := range lists.SortedKeys(values) {
			settings = append(settings, setting{strings.ToUpper(key[:1]) + strings.ReplaceAll(key[1:], "_", " "), values[key]})
		}
	}
	return slices.DeleteFunc(settings, func(s setting) bool { return s.Value == "" })
}
