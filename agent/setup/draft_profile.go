package setup

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// profileRules is a ready binding that a user has written.
type profileRules struct {
	connectors.ReadyBinding
	connector connectors.Spec
	doc       *yamlfile.Document // the body, with the lines that it has in the file
}

// profileRulesFor returns nil unless a user has written the connector's ready binding for a built-in pact.
func profileRulesFor(connector connectors.Spec, options any, builtinName string) (*profileRules, error) {
	if connector.Bindings == nil || builtinName == "" {
		return nil, nil
	}
	ready := lists.Find(connector.Bindings(builtinName, options), func(b connectors.ReadyBinding) bool { return b.File != "" })
	if ready.File == "" {
		return nil, nil
	}
	doc, findings := yamlfile.Parse(ready.File, []byte(strings.Repeat("\n", ready.Line-1)+ready.Body))
	if doc == nil {
		return nil, yamlfile.Err(findings)
	}
	return &profileRules{ready, connector, doc}, nil
}

// CheckProfileRules returns the errors for which the setup would refuse a profile's rules for a built-in pact, with their
// lines in the profile. object is that of the rules' resource.
func CheckProfileRules(ctx context.Context, connector connectors.Spec, builtinName string, object connectors.Object) ([]yamlfile.Finding, error) {
	r, err := profileRulesFor(connector, connector.Options, builtinName)
	if r == nil {
		return nil, err
	}
	var schema connectors.Schema
	if d, ok := object.(connectors.Discoverer); ok {
		if schema, err = d.Discover(ctx); err != nil {
			return nil, err
		}
	}
	// A sync may have the extra fields or not.
	extras := lists.Filter(builtin.ExtraNames(builtinName), func(name string) bool { return r.doc.Has(yamlfile.Join("/fields", name)) })
	var findings []yamlfile.Finding
	for _, extras := range [][]string{nil, extras} {
		_, p, err := builtin.PactWith(builtinName, extras, "sync", "own", "partner")
		if err != nil {
			return nil, err
		}
		findings = append(findings, r.check(builtin.Target{Site: "own", Schema: schema}, p, object)...)
	}
	return yamlfile.Sort(findings), nil
}

// check returns the errors of the binding that the rules yield. target needs only the site and the schema.
func (r *profileRules) check(target builtin.Target, p *pact.Pact, object connectors.Object) []yamlfile.Finding {
	target.Spec, target.Name, target.Connection = r.connector, builtin.ValidName(r.connector.Name), builtin.ValidName(r.connector.Name)
	if r.doc.Root().Shape() != yamlfile.Mapping {
		return []yamlfile.Finding{r.finding("yaml.value", "", "begin with the key fields", "the rules must be a mapping of keys to values")}
	}
	text, err := builtin.Binding(p, target)
	if err != nil {
		return []yamlfile.Finding{r.finding("binding.invalid", "", "", err.Error())}
	}
	b, findings := binding.Load(r.File, text, p)
	if b != nil {
		_, findings = b.Targets([]*binding.Binding{b})
		_, unfit := spec.System{Name: target.Name, Object: object}.Compile(r.File, text, []*pact.Pact{p})
		findings = slices.Concat(findings, unfit, b.Checks().CheckSchema(target.Schema))
		caps := object.Capabilities()
		for _, rule := range b.CollectionRules() {
			if !caps.Has(rule.Collection()) { // the agent would ignore the rule
				findings = append(findings, b.Finding("binding.local_field", yamlfile.Join("/fields", string(rule.Name)),
					"describe them in the resource, or remove the rule", "the resource has no "+string(rule.Collection())))
			}
		}
	}
	var errs []yamlfile.Finding
	for _, f := range findings {
		// A binding that maps by category tolerates a status that is gone. The author has not asked for that.
		isUnknownStatus := f.Code == "binding.local_field" && strings.HasPrefix(f.Path, "/fields/status/map/") && !r.doc.Has("/fields/status/unmapped")
		if f.Code != binding.CodePublic && (!f.Warning || isUnknownStatus) { // see applyAudience
			errs = append(errs, r.finding(f.Code, f.Path, f.Suggestion, f.Message))
		}
	}
	return yamlfile.Sort(errs)
}

// finding returns an error at a path of the rules. It points at the start of the line, because the rules are a text
// whose indentation in the file is unknown.
func (r *profileRules) finding(code, path, suggestion, message string) yamlfile.Finding {
	return yamlfile.Finding{Code: code, File: r.File, Line: max(r.doc.At(path).Line, r.Line), Column: 1, Path: path, Message: message, Suggestion: suggestion}
}

// place returns the file and the line of a rule, for a user who may not know the agent's directory.
func (r *profileRules) place(line int) string {
	return fmt.Sprintf("%s:%d", filepath.Join(filepath.Base(filepath.Dir(r.File)), filepath.Base(r.File)), line)
}

// checkProfile returns the rules for p if a user has written them in a profile, and otherwise nil. It fails if one of them
// does not fit the account.
func (d *Source) checkProfile(ctx context.Context, p *pact.Pact) (*profileRules, error) {
	r, err := profileRulesFor(d.Spec, d.Env.Options, builtin.Identify(p))
	if r == nil {
		return nil, err
	}
	system, schema := d.System, d.subject.Schema
	if r.Object != cmp.Or(d.subject.Object, d.Spec.Objects[0]) {
		part := d.opts.Part
		part.Object = r.Object
		if system, err = d.openSystem(ctx, part); err != nil {
			return nil, err
		}
		defer system.Close()
		if schema, err = Discover(ctx, system); err != nil {
			return nil, err
		}
	}
	var reasons []string
	for _, f := range r.check(builtin.Target{Site: d.Site, Schema: schema}, p, system.Object) {
		reasons = append(reasons, r.place(f.Line)+": "+describeFinding(f))
	}
	if len(reasons) > 0 {
		return nil, optionErrorf("", "correct the rules of the profile: %s", strings.Join(reasons, "; "))
	}
	return r, nil
}

// compareWith notes the rules that the template or the sync does not use. It fails if the draft has replaced one. r may be nil.
func (r *profileRules) compareWith(out *Draft) error {
	if r == nil {
		return nil
	}
	draft, _ := yamlfile.Parse(out.File, out.Text)
	if draft == nil { // a profile has rules for one record type, so this is another file
		return nil
	}
	var unused []string
	for _, rule := range r.doc.Node("/fields").Entries() {
		if !draft.Has(rule.Value.Path) {
			unused = append(unused, fmt.Sprintf("%s (%s)", rule.Key, r.place(r.doc.At(rule.Value.Path).Line)))
		}
	}
	if len(unused) > 0 {
		out.Notes = append(out.Notes, "this sync and its template do not use the profile's rules for "+strings.Join(unused, ", "))
	}
	if path := firstReplaced(r.doc.Root(), draft); path != "" {
		return optionErrorf("template", "%s: these choices would replace the profile's %s; choose another template, or remove that key from the profile",
			r.place(r.doc.At(path).Line), strings.ReplaceAll(strings.TrimPrefix(path, "/"), "/", "."))
	}
	return nil
}

// firstReplaced returns the path of the first value in n that has another value in the draft, or "". The draft may narrow
// a direction, complete the map of the status, and leave out what only another direction or field needs.
func firstReplaced(n yamlfile.Node, draft *yamlfile.Document) string {
	got, exists := draft.Get(n.Path)
	switch {
	case !exists && strings.Count(n.Path, "/") > 1 && !strings.HasPrefix(n.Path, "/fields/"): // as in on_create
		return n.Path
	case !exists, n.Path == "/fields/status/map", strings.HasSuffix(n.Path, "/direction") && n.AsText() == string(mapping.Both):
		return ""
	case n.Shape() == yamlfile.Scalar && got.Shape() == yamlfile.Mapping: // the short form of a rule has become the long one
		got = got.Child("field")
	case n.Shape() == yamlfile.List && len(n.Items()) > len(got.Items()):
		return n.Path
	}
	if n.Shape() == yamlfile.Scalar && !n.Equal(got) {
		return n.Path
	}
	children := n.Items()
	for _, e := range n.Entries() {
		children = append(children, e.Value)
	}
	for _, child := range children {
		if path := firstReplaced(child, draft); path != "" {
			return path
		}
	}
	return ""
}
