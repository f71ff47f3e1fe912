package setup

import (
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// addChoices adds the options about existing records to each binding of a file. They replace those of a ready binding.
func (d *Source) addChoices(file ruletree.File, p *pact.Pact) error {
	if d.opts.SyncWith != "" {
		file.SetKey("sync_with", []string{d.opts.SyncWith})
	}
	if d.opts.ToChat && d.opts.Label+d.opts.Match == "" && d.template.direction == mapping.Send { // with a condition, an old record may be news
		file.SetKey("only_new", true)
	}
	if d.opts.PassThrough != nil && !d.Spec.WriteOnly {
		file.SetKey("pass_through", *d.opts.PassThrough)
	}
	if d.opts.OnInitialSync != "" {
		file.SetKey("on_initial_sync", d.opts.OnInitialSync)
	}
	if d.opts.Existing != "" {
		file.SetKey("on_existing", d.opts.Existing)
	}
	if len(d.opts.LinkBy) > 0 {
		file.SetKey("link_by", d.opts.LinkBy)
	}
	if d.opts.OnInitialSync == "" && d.opts.Existing == "" && len(d.opts.LinkBy) == 0 {
		return nil
	}
	_, findings := binding.LoadAll("", file.Bytes(), p)
	optionAt := map[string]string{"/on_initial_sync": "on-initial-sync", "/on_existing": "existing", "/link_by": "existing"}
	for _, f := range yamlfile.Errors(findings) {
		if option, ok := optionAt[f.Path]; ok {
			return optionErrorf(option, "%s; %s", f.Message, f.Suggestion)
		}
	}
	return nil
}
