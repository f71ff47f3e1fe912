package service

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// migrationOf returns the migration that an answer to h decides on, or nil if the answer is only about h.
func (v *inboxView) migrationOf(h *model.Hold) (*model.Migration, error) {
	st, err := waits.LoadSystemState(v.tx, h.System)
	return model.MigrationOf(st.GetSchema(), h), err
}

// migrationActions returns the actions for the item of h, the hold of a migration.
func (v *inboxView) migrationActions(h *model.Hold) ([]adminv1.InboxAction, error) {
	m, err := v.migrationOf(h)
	switch {
	case m != nil && m.Field != "" && !m.Irreversible:
		return []adminv1.InboxAction{admin.Mine, admin.Theirs, admin.Acknowledge}, err
	case m != nil:
		return []adminv1.InboxAction{admin.Mine, admin.Acknowledge}, err
	case h.Code == model.CodeMigrationWaiting, h.Code == model.CodeMigrationReview: // the migration has ended since the row was read
		return []adminv1.InboxAction{admin.Retry, admin.Acknowledge}, err
	}
	return migratedRowActions(h), err
}

// migratedRowActions returns the actions for h alone, the hold of a migration.
func migratedRowActions(h *model.Hold) []adminv1.InboxAction {
	switch {
	case h.Code != model.CodeMigrationDiffers:
		return []adminv1.InboxAction{admin.Acknowledge}
	case h.Field != "":
		return []adminv1.InboxAction{admin.Mine, admin.Theirs, admin.Acknowledge}
	case h.Outgoing:
		return []adminv1.InboxAction{admin.Mine, admin.Acknowledge}
	}
	return []adminv1.InboxAction{admin.Theirs, admin.Acknowledge}
}

// answersMigration reports whether the request is an answer for a whole column or table.
func (r *resolution) answersMigration() bool {
	return choices[r.req.Action].IsSide() && (r.item.Code == model.CodeMigrationWaiting || r.item.Code == model.CodeMigrationReview)
}

// answerMigration passes the answer to the core, for one of the item's holds. The core applies it to all.
func (r *resolution) answerMigration(ctx context.Context) error {
	if len(r.req.Records) > 0 || !slices.Contains(r.item.Actions, r.req.Action) {
		return admin.ActionError(r.item.InboxItem, r.req.Action)
	}
	holds, err := r.nextHolds(r.item.System.Name, nil)
	if err != nil {
		return err
	}
	if len(holds) == 0 {
		return r.noRecordError()
	}
	refusal, err := r.resolveHold(ctx, &holds[0])
	if err != nil {
		return err
	}
	if refusal.Code != "" {
		return RefusalError(refusal, "look at the item again", "entente inbox show "+r.item.Id)
	}
	r.resp.Resolved = r.item.Changes
	r.Audit(ctx, "migration decided", r.req.Reason, "system", r.item.System.Name, "field", r.item.Field.GetName(), "answer", admin.ActionName(r.req.Action))
	return nil
}
