package setup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const maxScopes = 1000

// ListScopes implements SetupService.
func (s *Service) ListScopes(ctx context.Context, req *adminv1.ListScopesRequest) (*adminv1.ListScopesResponse, error) {
	if err := service.RefuseViewer(ctx, "list the projects or tables of a system"); err != nil {
		return nil, err
	}
	titles, err := s.listScopes(ctx, req.Connection)
	if err != nil {
		return nil, err
	}
	var all []*adminv1.ScopeChoice
	for value, title := range titles {
		all = append(all, &adminv1.ScopeChoice{Value: strings.ToValidUTF8(value, "?"), Title: strings.ToValidUTF8(cmp.Or(title, value), "?")})
	}
	slices.SortFunc(all, func(a, b *adminv1.ScopeChoice) int {
		return cmp.Or(cmp.Compare(strings.ToLower(a.Title), strings.ToLower(b.Title)), cmp.Compare(a.Value, b.Value))
	})
	return &adminv1.ListScopesResponse{Scopes: all[:min(len(all), maxScopes)]}, nil
}

// listScopes returns the result of connectors.ScopeLister for a connection, or nil if that cannot list its scopes.
func (s *Service) listScopes(ctx context.Context, connection string) (map[string]string, error) {
	c, _, err := s.openConnection(connection)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	lister, ok := c.Connection.(connectors.ScopeLister)
	if !ok {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	titles, err := lister.ListScopes(ctx)
	if err != nil {
		return nil, unavailable(c.Spec, err)
	}
	if files, err := s.read(); err == nil {
		rememberTitles(c.Spec, stateOf(files, connection), titles)
	}
	return titles, nil
}

func (s *Service) draftOptions(spec connectors.Spec, req *adminv1.SetupSide) (opts DraftOptions, rejected problems) {
	opts = DraftOptions{
		AgentFile: s.config.File, Runtime: s.runtime(), System: req.System, Record: req.Record, Template: req.Template, Label: req.Label, Public: req.Public,
		AllFiles: req.AllFiles, ShareChildren: req.ShareChildren, Match: req.Match, Existing: req.Existing, Part: config.Part{Connection: req.Connection, Object: req.Object, Scope: map[string]string{}},
	}
	if req.System != "" && builtin.ValidName(req.System) != req.System {
		rejected.add("system", "use up to 63 lower-case letters, digits and inner hyphens")
	}
	if _, problem := parseSetting(&adminv1.ConnectorSetting{}, req.Label); problem != "" {
		rejected.add("label", "%s", problem)
	}
	settings := s.describeConnector(spec).Scope
	for key, text := range req.Scope {
		if key == "" && (text == "" || len(settings) > 0) {
			continue
		}
		if column, ok := strings.CutPrefix(key, typesPrefix); ok && hasUntypedColumns(spec) {
			if _, problem := parseSetting(&adminv1.ConnectorSetting{}, text+" "+column); problem != "" || column == "" || strings.Contains(column, "/") {
				rejected.add(key, "the type of this column can only be set in the YAML of the rules")
			} else if text != "" {
				opts.Part.Scope[key] = text
			}
		} else if slices.ContainsFunc(options.Describe(spec.Scope), func(o options.Option) bool { return o.Name == key && o.FileOnly }) {
			rejected.add("", "the setting %s cannot be entered here; ask the person who runs Entente to add it to the rules", key)
		} else if !lists.ContainsBy(settings, (*adminv1.ConnectorSetting).GetKey, key) {
			rejected.add("", "%s has no setting %q", spec.Name, key)
		}
	}
	for i, setting := range settings {
		text := req.Scope[setting.Key]
		if i == 0 {
			text = cmp.Or(text, req.Scope[""])
		}
		switch value, problem := parseSetting(setting, text); {
		case problem != "":
			rejected.add(setting.Key, "%s", problem)
		case value != nil && i == 0:
			opts.Part.Name = text
		case value != nil:
			opts.Part.Scope[setting.Key] = text
		}
	}
	return opts, rejected
}

// generated is a binding file that has not been written.
type generated struct {
	Draft
	sends      []string // only for an invitation
	schema     connectors.Schema
	stockRules ruletree.Rules // see builtin.StockTicketRules
	listed     []string       // the paths under the key bindings
}

// generate returns the file for p. invited is as for [Source.Generate].
func generate(ctx context.Context, source *Source, p *pact.Pact, invited []*adminv1.PactAgent) (out *generated, err error) {
	out = &generated{listed: source.Bindings, schema: source.subject.Schema, stockRules: builtin.StockTicketRules(source.Spec, source.Env.Options)}
	out.Draft, err = source.Generate(ctx, p, invited)
	return out, err
}

// generateFor opens a system, and returns its file for p.
func generateFor(ctx context.Context, opts DraftOptions, p *pact.Pact) (*generated, error) {
	source, err := OpenSource(ctx, opts)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	out, err := generate(ctx, source, p, nil)
	return out, cmp.Or(err, out.headerErr)
}

// duplicateIn returns one of others that syncs the same records with the same pact, or nil.
func (g *generated) duplicateIn(others []*binding.Header, spec connectors.Spec, p *pact.Pact) *binding.Header {
	for _, h := range g.headers {
		if same := config.FindDuplicate(spec, h, others, p); same != nil {
			return same
		}
	}
	return nil
}

// isTaken reports whether the file of g exists and stays, or one of others has it or the name of one of its systems.
func (c *proposal) isTaken(g *generated, others []*binding.Header) bool {
	if _, err := os.Lstat(g.File); !errors.Is(err, fs.ErrNotExist) && !lists.ContainsBy(c.removed, (*binding.Header).File, g.File) {
		return true
	}
	return slices.ContainsFunc(others, func(old *binding.Header) bool {
		return old.File() == g.File || lists.ContainsBy(g.headers, (*binding.Header).System, old.System())
	})
}

// list makes the agent's file list g.File, which it may change.
func (c *proposal) list(g *generated) error {
	if dir := filepath.Dir(g.File); !slices.Contains(g.listed, g.File) && !lists.ContainsBy(g.listed, filepath.Clean, dir) {
		g.File = c.path(filepath.Join(config.BindingsDir, filepath.Base(g.File)))
		if entries, _ := os.ReadDir(filepath.Dir(g.File)); len(entries) > 0 {
			return adminrpc.Refusedf(codeInvalid, "the configuration lists no directory for new rules").
				WithHint("ask the person who runs Entente to list a directory there")
		}
		var list []string
		if n, ok := c.files.Document.Get("/bindings"); ok {
			n.Decode(&list)
		}
		c.setKey(append(list, config.BindingsDir), "bindings")
	}
	return nil
}
