package setup

import (
	"context"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/outdated"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// correctRules makes the edits that SyncChange.correct asks for.
func correctRules(ctx context.Context, c *proposal) error {
	if !c.req.Correct {
		return nil
	}
	headers := c.bindingsOfPact()
	systems := lists.Map(headers, func(h *binding.Header) outdated.System { return outdated.System{Header: h, Spec: c.specOf(c.files, h)} })
	texts := map[string]string{} // by system
	added := &adminv1.FieldEdit{Kind: adminv1.FieldEdit_KIND_ADD}
	for _, correction := range outdated.Find(c.terms, systems) {
		d, err := c.openDraft(ctx, lists.FindBy(headers, (*binding.Header).System, correction.System))
		if err != nil {
			return err
		}
		if texts[correction.System] == "" {
			texts[correction.System] = d.Source
		}
		if texts[correction.System], err = correction.Apply(texts[correction.System]); err != nil {
			return invalidFiles(err)
		}
		if correction.Adds != "" {
			added.Choices = append(added.Choices, &adminv1.FieldEdit_Choice{System: correction.System, Value: string(correction.Adds)})
		}
		c.noteOn(d.header.Connection(), []string{"without this correction, " + correction.Fault})
	}
	for _, system := range lists.SortedKeys(texts) {
		if err := c.editDraft(ctx, c.drafts[system], texts[system], nil); err != nil {
			return err
		}
	}
	if len(added.Choices) == 0 {
		return nil
	}
	return c.editField(ctx, added)
}
