package partners

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	"github.com/entente-sync/entente/cmd/entente/internal/pactview"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func (p *pages) showVersion(r *http.Request, c current) (web.Response, error) {
	i := slices.IndexFunc(c.History, func(v *adminv1.PactVersion) bool { return fmt.Sprint(v.Number) == r.PathValue("number") })
	if i < 0 {
		return nil, web.NotFoundf("pact %s has no such version", c.Name)
	}
	var prev *adminv1.PactVersion
	if i > 0 {
		prev = c.History[i-1]
	}
	changes, err := c.compare(prev, c.History[i])
	if err != nil {
		return nil, err
	}
	data := map[string]any{"Pact": c, "Version": c.version(i), "Previous": prev, "Changes": changes.Changes}
	return p.views.Page("version.html", fmt.Sprintf("Version %d of %s", c.History[i].Number, c.Name), data), nil
}

// reviewProposal shows a proposal, and accepts or rejects it. The path has the whole hash, and the page
// does not update itself, so a user can only sign the text that was shown.
func (p *pages) reviewProposal(r *http.Request, c current) (web.Response, error) {
	form, posted := submitted(r)
	i := slices.IndexFunc(c.Proposals, func(v *adminv1.PactVersion) bool { return v.Hash == r.PathValue("hash") })
	if i < 0 || posted && c.Proposals[i].Rejection != nil {
		return web.RedirectWith(pactPath(c.Name), web.ToneWarn,
			"That proposal is no longer open: it was withdrawn, rejected or replaced, or has taken effect. Nothing was changed."), nil
	}
	v := c.Proposals[i]
	switch form.Get("answer") {
	case "accept":
		resp, err := p.api.AcceptProposal(r.Context(), &adminv1.AcceptProposalRequest{Pact: c.Name, Hash: v.Hash, Reason: form.Get("reason")})
		if form.SetError(err); err == nil {
			return c.done(outcome(resp.Pact, v, "You have accepted version %d."), nil)
		}
	case "reject":
		_, err := p.api.RejectProposal(r.Context(), &adminv1.RejectProposalRequest{Pact: c.Name, Hash: v.Hash, Reason: form.Get("reason")})
		if form.SetError(err); err == nil {
			return c.done("The proposal is closed. The pact stays as it is.", nil)
		}
	}
	consequences, err := p.reviewNext(r.Context(), c, v)
	if err != nil {
		return nil, err
	}
	data := map[string]any{"Pact": c, "Version": v, "By": pactview.Proposer(c.Active, v), "Review": consequences}
	return p.views.Page("proposal.html", "Proposed change to "+c.Name, data).WithForm(form), nil
}

// outcome describes a pact after this site has signed v. signed is the message while other signatures
// are missing, with a verb for the version's number.
func outcome(info *adminv1.PactInfo, v *adminv1.PactVersion, signed string) string {
	if info.GetActive().GetNumber() >= v.Number {
		return fmt.Sprintf("Version %d has taken effect.", v.Number) + uploadNote(info)
	}
	message := fmt.Sprintf(signed, v.Number)
	if i := slices.IndexFunc(info.GetProposals(), func(open *adminv1.PactVersion) bool { return open.Hash == v.Hash }); i >= 0 {
		message += " It is " + pactview.Progress(info.Proposals[i]) + "."
	}
	return message + uploadNote(info)
}

// changePage is the data of change.html.
type changePage struct {
	Pact current
	// Base is the number of the version that the user edits.
	Base string
	// YAML is the pact's file, if the user edits that.
	YAML                            string
	Findings                        []string
	Records, Types, Writers, Fields []web.Option
	// Review is set once the change is valid.
	Review *review
}

// change shows the editor, then what the edit changes, and then proposes it.
func (p *pages) change(r *http.Request, c current) (web.Response, error) {
	if err := c.checkChangeable(); err != nil {
		return nil, err
	}
	terms, err := pactview.Terms(c.Active)
	if err != nil {
		return nil, err
	}
	form, posted := submitted(r)
	data := newChangePage(c, terms, r.URL.Query().Get("as") == "yaml")
	page := p.views.Page("change.html", "Change "+c.Name, data).WithForm(form)
	if !posted {
		return page, nil
	}
	if data.Base = form.Get("base"); data.Base != fmt.Sprint(c.Active.Number) {
		form.SetError(adminrpc.Errorf(adminrpc.Refused, "", "the pact has changed since you opened this page, so nothing was proposed").
			WithHint("go back to the pact, and repeat your change in version %d", c.Active.Number))
		return page, nil
	}
	if form.Get("step") == "edit" {
		return page, nil
	}
	if data.YAML == "" {
		editFields(terms, form)
	} else {
		terms = data.loadYAML(form)
	}
	if !form.Valid() {
		return page, nil
	}
	req := &adminv1.ProposePactRequest{Document: terms.Encode(), BaseVersion: c.Active.Number, Reason: form.Get("reason"), DryRun: form.Get("step") != "send"}
	resp, err := p.api.ProposePact(r.Context(), req)
	switch {
	case adminrpc.CodeOf(err) == "pact.unchanged":
		form.SetError(adminrpc.Invalidf("you have not changed anything"))
	case err != nil:
		form.SetError(err)
	case !req.DryRun:
		return c.done(outcome(resp.Pact, resp.Proposal, "You have proposed version %d."), nil)
	default:
		if data.Review, err = p.reviewNext(r.Context(), c, resp.Proposal); err != nil {
			return nil, err
		}
	}
	return page, nil
}

func newChangePage(c current, terms *pact.Pact, asYAML bool) *changePage {
	data := &changePage{Pact: c, Base: strconv.Itoa(int(c.Active.Number)), Writers: web.Options("=All members")}
	if asYAML {
		data.YAML = string(pactfile.Format(terms))
	}
	for _, site := range terms.Members {
		data.Writers = append(data.Writers, web.Option{Value: string(site), Label: "Only " + string(site)})
	}
	data.Types = typeOptions()
	for _, t := range terms.RecordTypes() {
		data.Records = append(data.Records, web.Options(string(t.Name))...)
		for _, f := range t.Fields {
			if name := string(terms.ScopeName(t.Name, &f)); !slices.Contains(t.Key, f.Name) {
				data.Fields = append(data.Fields, web.Option{Value: name, Label: name, Help: typeName(f.Type)})
			}
		}
	}
	return data
}

// loadYAML returns the pact in the form's field "yaml", or marks that.
func (data *changePage) loadYAML(form *web.Form) *pact.Pact {
	terms, findings := pactfile.Load(data.Pact.Name+".yaml", []byte(form.Values.Get("yaml")))
	for _, f := range findings {
		data.Findings = append(data.Findings, strings.TrimSpace(fmt.Sprintf("Line %d: %s %s", f.Line, web.Sentence(f.Message), web.Sentence(f.Suggestion))))
	}
	switch {
	case terms == nil:
		form.Fail("yaml", "the text has "+web.Count(len(findings), "error"))
	case string(terms.Name) != data.Pact.Name:
		form.Fail("yaml", "the name of a pact cannot change")
	case !pactview.IsCurrent(terms, data.Pact.PactInfo):
		form.Fail("yaml", fmt.Sprintf("the text is of version %d, so it may undo other changes; start from version %s", terms.Version, data.Base))
	}
	return terms
}

// editFields removes the form's fields "remove" from terms, and adds the one that it describes.
func editFields(terms *pact.Pact, form *web.Form) {
	name, record := crdt.Field(form.Get("name")), cmp.Or(crdt.Type(form.Get("record")), terms.Record)
	if t, ok := terms.RecordType(record); !ok {
		form.Fail("record", "choose a record type")
	} else if _, exists := t.Field(name); exists {
		form.Fail("name", "the pact has this field already")
	}
	editTypes(terms, func(typ crdt.Type, fields []pact.Field) []pact.Field {
		fields = slices.DeleteFunc(fields, func(f pact.Field) bool { return form.Has("remove", string(terms.ScopeName(typ, &f))) })
		if typ == record && name != "" {
			fields = append(fields, newField(name, form, ""))
			slices.SortFunc(fields, func(a, b pact.Field) int { return cmp.Compare(a.Name, b.Name) })
		}
		if len(fields) == 0 {
			form.Fail("remove", "keep at least one field of "+string(typ))
		}
		return fields
	})
	for _, problem := range terms.Problems() {
		switch {
		case !form.Valid():
		case strings.HasSuffix(problem.Path, "/values") && form.Get("values") == "":
			form.Fail("values", "list the values of the choice")
		case strings.HasSuffix(problem.Path, "/values"):
			form.Fail("values", problem.Message)
		default:
			form.Fail("name", problem.Message)
		}
	}
}

// typeOptions returns the types that a form can give to a new field.
func typeOptions() (options []web.Option) {
	for _, t := range pact.Types() {
		if t != pact.TypeItems { // its parts need the YAML
			options = append(options, web.Option{Value: string(t), Label: typeName(t)})
		}
	}
	return options
}

// newField reads the controls for the type and the values whose names begin with prefix.
func newField(name crdt.Field, form *web.Form, prefix string) pact.Field {
	f := pact.Field{Name: name, Type: pact.FieldType(form.Get(prefix + "type"))}
	if writer := form.Get("writer"); writer != "" {
		f.Writers = []crdt.Site{crdt.Site(writer)}
	}
	if f.Type == pact.TypePerson {
		f.Share = []string{"email"}
	}
	for value := range strings.SplitSeq(form.Get(prefix+"values"), ",") {
		if value = strings.TrimSpace(value); value != "" && f.Type == pact.TypeEnum {
			f.Values = append(f.Values, value)
		}
	}
	return f
}

// editTypes replaces the fields of each record type of terms.
func editTypes(terms *pact.Pact, edit func(crdt.Type, []pact.Field) []pact.Field) {
	terms.Fields = edit(terms.Record, terms.Fields)
	for i, t := range terms.Related {
		terms.Related[i].Fields = edit(t.Name, t.Fields)
	}
}
