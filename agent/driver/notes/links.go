package notes

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	maxNumberLength = 100 // characters
	maxURLBytes     = 1000
	// maxLinksPerSite bounds the calls that one partner can cause for a record.
	maxLinksPerSite = 8
	// partnerWait is how long a note waits for the numbers of the remaining members.
	partnerWait = time.Minute
	// spareLinkNotes is how many notes a record may get beyond one per member, for numbers that change.
	spareLinkNotes = 2
)

var (
	validSystem = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,64}$`)
	// validURL has the characters of RFC 3986, without the brackets that markup interprets.
	validURL = regexp.MustCompile(`^https?://[A-Za-z0-9._~:/?#@!$&'()*+,;=%-]+$`)
)

// LinkOf validates a number that another system published. ok is false unless the number
// is one short line of visible characters. A URL that is not a plain http or https address
// is left out. own is the site whose users see the link.
func LinkOf(own crdt.Site, n reports.Number) (link connectors.Link, ok bool) {
	number := strings.TrimSpace(n.Number)
	invisible := func(r rune) bool { return !unicode.IsPrint(r) }
	if number == "" || utf8.RuneCountInString(number) > maxNumberLength || strings.ContainsFunc(number, invisible) || !validSystem.MatchString(n.System) {
		return connectors.Link{}, false
	}
	link = connectors.Link{
		ID: strings.ToLower(string(n.Site) + "/" + n.System), Label: SystemLabel(own, n.Site, n.System), Number: number,
	}
	u, err := url.Parse(n.URL)
	if err == nil && u.Hostname() != "" && u.User == nil && len(n.URL) <= maxURLBytes && validURL.MatchString(n.URL) {
		link.URL = n.URL
	}
	return link, true
}

// SystemLabel names a system for the users of the site own: "globex (jira)", or "jira" if it is theirs or its site
// has no name. That label lacks a route's suffix.
func SystemLabel(own, site crdt.Site, system string) string {
	if site != own && site != model.UnnamedSite {
		return fmt.Sprintf("%s (%s)", site, system)
	}
	return model.SystemTitle(system)
}

// sideOf names the site that has changed a record. For the users' own site and an unnamed one, it names the system
// that has the record there.
func (p *planner) sideOf(tx store.Tx, id crdt.RecordID, site crdt.Site) (string, error) {
	if site != p.config.Site && site != model.UnnamedSite {
		return string(site), nil
	}
	fields, err := inbox.LinksOf(tx, p.keyOf(id))
	if err != nil {
		return "", err
	}
	names := map[string]bool{}
	for _, f := range fields {
		if at, system, ok := f.LinkOf(); ok && at == site && (site != p.config.Site || system != p.config.System) {
			names[model.SystemTitle(system)] = true
		}
	}
	for name := range names {
		if len(names) == 1 && name != "" {
			return name, nil
		}
	}
	return "another system", nil
}

// partnerLinks returns the valid links to the other copies of a record. complete means
// that every other member has published a number. A follower gets only the link that it follows, because the
// others may lead to another customer's ticket.
func (p *planner) partnerLinks(tx store.Tx, sh *shadow.Record) (links []connectors.Link, complete bool, err error) {
	numbers, err := reports.NumbersOf(tx, p.config.Keyring(), p.keyOf(sh.Shared()))
	if err != nil {
		return nil, false, err
	}
	bySite := map[crdt.Site]int{p.config.Site: 0}
	ids := map[string]bool{}
	for _, n := range numbers {
		if sh.IsFollower() && !plan.FollowsSystem(sh, n.Site, n.System) {
			continue
		}
		bySite[n.Site]++
		own := n.Site == p.config.Site && n.System == p.config.System
		if link, ok := LinkOf(p.config.Site, n); ok && !own && !ids[link.ID] && bySite[n.Site] <= maxLinksPerSite {
			ids[link.ID] = true
			links = append(links, link)
		}
	}
	return links, sh.IsFollower() || len(bySite) >= len(p.config.Pact.Members), nil
}

// planLinks returns the next write that shows a record's links: to the field that the
// binding names, or a native link, or else a note.
func (p *planner) planLinks(tx store.Tx, it item) (*task, error) {
	settings := p.binding.Notes()
	sh, err := p.synced(tx, it.record)
	if err != nil {
		return nil, err
	}
	if sh == nil || !settings.Links {
		return nil, nil
	}
	if t, err := p.planSharing(tx, sh); err != nil || t != nil {
		return t, err
	}
	links, complete, err := p.partnerLinks(tx, sh)
	if err != nil {
		return nil, err
	}
	if len(links) > 0 && settings.LinkField != "" {
		return p.ifPending(tx, p.fieldTask(sh, p.field(settings.LinkField), links))
	}
	var rest []connectors.Link
	linker, native := p.config.Object.(connectors.Linker)
	for _, link := range links {
		t := &task{
			record: sh.ID, key: sh.Key, subject: "link/" + link.ID, digest: digestOf(sh.Key, link),
			call: func(ctx context.Context) error { return linker.SetLink(ctx, sh.Key, link) },
		}
		if err := p.loadRow(tx, t); err != nil {
			return nil, err
		}
		switch {
		case native && t.row.Outcome == pending:
			return t, nil
		case !native || t.row.Outcome != shown:
			rest = append(rest, link)
		}
	}
	if len(rest) == 0 || !CanComment(p.caps, settings) {
		return nil, nil
	}
	t := p.linkNoteTask(sh, rest)
	t.early = !complete && p.waited(it) < partnerWait
	return p.ifPending(tx, t)
}

func (p *planner) linkNoteTask(sh *shadow.Record, links []connectors.Link) *task {
	return &task{
		record: sh.ID, key: sh.Key, subject: "links", digest: digestOf(sh.Key, links),
		compose: func(rec *connectors.Record) (*note, error) {
			earlier := 0
			for _, c := range rec.Comments() {
				if mark := notemark.Of(&c); mark != "" && mark.Kind() == notemark.Links {
					earlier++
				}
			}
			if earlier >= len(p.config.Pact.Members)+spareLinkNotes {
				return nil, nil
			}
			n := linkNote(links)
			if sh.IsFollower() {
				n.blocks[0] = paragraph("This ticket receives the status and the developers' comments of:")
			}
			return n, nil
		},
	}
}

func (p *planner) fieldTask(sh *shadow.Record, field connectors.FieldSchema, links []connectors.Link) *task {
	return &task{
		record: sh.ID, key: sh.Key, subject: "field", digest: digestOf(sh.Key, field.Name, links),
		call: func(ctx context.Context) error {
			text, err := fieldText(field, links)
			if err != nil {
				return &connectors.Error{Class: connectors.ClassInvalid, System: p.config.System, Op: "show links", Field: field.Name, Message: err.Error()}
			}
			return connectors.WriteOne(ctx, p.config.Object, connectors.Write{
				Kind: connectors.WriteUpdate, Key: sh.Key, Fields: map[string]value.Value{field.Name: value.Text(text)}, Quiet: true,
				Select: connectors.Selection{Fields: []string{field.Name}, Collections: []connectors.Collection{}},
			}).Err
		},
	}
}

// fieldText renders links as one line for a field. It leaves out the URLs if they do not fit.
func fieldText(field connectors.FieldSchema, links []connectors.Link) (string, error) {
	for _, withURLs := range []bool{true, false} {
		var plain, rich []string
		for _, link := range links {
			if !withURLs {
				link.URL = ""
			}
			plain, rich = append(plain, strings.TrimSpace(link.Title()+" "+link.URL)), append(rich, linkMarkdown(link))
		}
		text := strings.Join(plain, "; ")
		if field.Kind == connectors.FieldRichText && field.Format != "" {
			var err error
			if text, err = markup.Write(markup.Format(field.Format), strings.Join(rich, "; "), ""); err != nil {
				return "", err
			}
		}
		if within(utf8.RuneCountInString(text), field.MaxLength) && within(len(text), field.MaxBytes) {
			return text, nil
		}
	}
	return "", errors.New("the partners' numbers are longer than the field")
}

// within reports whether n respects a limit, for which zero means none.
func within(n, limit int) bool { return limit == 0 || n <= limit }
