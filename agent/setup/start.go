package setup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// revision covers everything that decides what a preview shows: the pact, the bindings as they were
// read, and their connections. A replaced secret or login counts, because it may select another account.
func (c *proposal) revision() string {
	all := append(c.terms.Encode(), c.agreement.OwnProposal().GetDocument()...)
	for _, h := range c.bindingsOfPact() {
		_, text := h.Source()
		all = appendAccount(fmt.Appendf(all, "%q", text), c.files, h.Connection())
	}
	return revisionOf(all)
}

// appendAccount appends the login and the settings of a connection.
func appendAccount(out []byte, files *config.AgentFiles, connection string) []byte {
	login := auth.LoginID(connectors.Env{State: stateOf(files, connection)})
	return appendNode(fmt.Appendf(out, "%q", login), files.Document.Node(yamlfile.Join("/connections", connection)))
}

// appendNode appends the paths and values of all scalars in n.
func appendNode(out []byte, n yamlfile.Node) []byte {
	if n.Shape() == yamlfile.Scalar {
		return fmt.Appendf(out, "%q%q", n.Path, textOf(n))
	}
	for _, item := range n.Items() {
		out = appendNode(out, item)
	}
	for _, entry := range n.Entries() {
		out = appendNode(out, entry.Value)
	}
	return out
}

// waitingBindings returns the bindings of a pact that wait for their start. It fails if there are none.
func waitingBindings(files *config.AgentFiles, name string) ([]*binding.Header, error) {
	headers := lists.Filter(files.Bindings, func(h *binding.Header) bool { return string(h.Pact()) == name && files.AwaitStart[h.System()] })
	if len(headers) == 0 {
		return nil, notFoundf("no system of %q waits to be started", name).
			WithHint("its setup may be finished already")
	}
	return headers, nil
}

// compiled is a binding, or else nil and its errors.
type compiled struct {
	binding  *binding.Binding
	findings []yamlfile.Finding
}

// compile returns the result for each binding of a pact. Their references must lead to one another.
func compile(files *config.AgentFiles, p *pact.Pact) map[*binding.Header]compiled {
	results := map[*binding.Header]compiled{}
	var all []*binding.Binding
	for _, h := range files.Bindings {
		if h.Pact() != p.Name {
			continue
		}
		b, findings := h.Compile(p) // the source has its people inline
		if results[h] = (compiled{b, yamlfile.Errors(findings)}); b != nil {
			all = append(all, b)
		}
	}
	for h, c := range results {
		if c.binding == nil {
			continue
		}
		_, findings := c.binding.Targets(all)
		if findings = yamlfile.Errors(findings); len(findings) > 0 {
			results[h] = compiled{findings: findings}
		}
	}
	return results
}

// compileAll returns the bindings of some headers of a pact, or the first error in them.
func compileAll(files *config.AgentFiles, p *pact.Pact, headers []*binding.Header) (all []*binding.Binding, err error) {
	results := compile(files, p)
	for _, h := range headers {
		if results[h].binding == nil {
			return nil, adminrpc.Refusedf(codeInvalid, "the rules of %s have an error: %s", h.System(), describeFinding(results[h].findings[0])).
				WithHint("correct it, and try again")
		}
		all = append(all, results[h].binding)
	}
	return all, nil
}

// start lets the waiting systems sync.
func (c *proposal) start(ctx context.Context) error {
	headers, err := waitingBindings(c.files, c.req.Pact)
	if err != nil {
		return err
	}
	if c.req.Revision == "" { // nobody has seen what it would share
		return bindingfile.ErrStale()
	}
	if _, err := compileAll(c.files, c.terms, headers); err != nil {
		return err
	}
	for _, h := range headers {
		var before string
		if !c.req.Start.Existing {
			before = c.config.Now().UTC().Format(time.RFC3339)
		} else if _, inherited := lookup(c.files.Document, h.Connection(), "backfill_before"); inherited {
			before = time.Unix(0, 0).UTC().Format(time.RFC3339)
		}
		c.setKey(nil, "systems", h.System())
		if before != "" {
			c.setKey(before, "systems", h.System(), "backfill_before")
		}
	}
	if !c.req.Start.Existing {
		if err := c.addSamples(ctx); err != nil {
			return err
		}
		if err := checkTimed(c.resp.Previews); err != nil {
			return err
		}
	}
	return c.copyExisting(headers)
}

// copyExisting answers in advance the question of a hold about the records that both sides have. Records with a key
// are linked by it, and need no answer.
func (c *proposal) copyExisting(headers []*binding.Header) error {
	if !c.req.Start.Distinct || !slices.ContainsFunc(c.terms.Views(), func(view *pact.Pact) bool { return len(view.Key) == 0 }) {
		return nil
	}
	for _, file := range filesOf(headers) {
		text, err := c.text(file)
		if err != nil {
			return invalidFiles(err)
		}
		documents := splitDocuments(file, text) // the user may have edited the file since it was generated
		for _, doc := range documents {
			if doc.header != nil && yamlfile.Extract(doc.text, "on_existing") == "" {
				doc.text, doc.err = yamlfile.SetAfter(doc.text, "system", "copy", "on_existing")
			}
		}
		if c.texts[file], err = joinDocuments(documents); err != nil {
			return invalidFiles(err)
		}
	}
	return nil
}

// checkTimed fails unless a sample shows that the waiting systems can leave out their existing records.
func checkTimed(previews []*adminv1.SetupPreview) error {
	for _, p := range previews {
		if p.ReadError != "" {
			return adminrpc.Unavailablef(codeSystem, "nothing was started, because %s", p.ReadError)
		}
		if p.Untimed {
			return adminrpc.Refusedf(codeUntimed, "the existing records of %s cannot be left out, because it does not report when a record was changed, or is a table that syncs both ways; nothing was started", p.System).
				WithHint("share the existing records too, or add a condition to the rules")
		}
	}
	return nil
}
