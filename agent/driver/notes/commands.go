package notes

import (
	"context"
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// TakesCommands reports whether staff can write commands in a system with these settings. Without internal
// notes, nothing would tell their text from a customer's.
func TakesCommands(caps connectors.Capabilities, settings binding.Notes) bool {
	c := caps.Collections[connectors.Comments]
	return settings.Commands && c.Add && c.Internal
}

// scanCommands enqueues the tickets that have a pending command.
func (w *Writer) scanCommands(tx store.Tx) error {
	return links.EachPendingTask(tx, w.config.System, "", func(ticket connectors.Key, _ string, _ *agentv1.NoteTask) {
		w.enqueue(item{kind: kindCommands, key: ticket})
	})
}

// planCommand returns the task for the oldest pending command of a ticket, or for a pair key that the ticket lacks.
func (p *planner) planCommand(tx store.Tx, it item) (oldest *task, err error) {
	err = links.EachPendingTask(tx, p.config.System, it.key, func(_ connectors.Key, comment string, row *agentv1.NoteTask) {
		if oldest == nil || row.Digest < oldest.row.Digest {
			oldest = &task{key: it.key, command: comment, row: row}
		}
	})
	if oldest == nil {
		return nil, err
	}
	if pairKey, ok := links.PairKeyOf(oldest.row); ok {
		oldest.call = func(ctx context.Context) error { return p.setPairKey(ctx, it.key, pairKey) }
	} else {
		oldest.compose = func(*connectors.Record) (*note, error) { return answerNote(oldest), nil }
	}
	return oldest, err
}

// setPairKey stores a pair key in a ticket, if the system can store it and the sync may write to the system.
func (p *planner) setPairKey(ctx context.Context, key connectors.Key, pairKey string) error {
	writer, ok := p.config.Object.(connectors.PairKeyWriter)
	if !ok || p.binding.SendsOnly() {
		return errors.ErrUnsupported
	}
	return writer.SetPairKey(ctx, key, pairKey)
}

// answerNote returns nil if the command has not run.
func answerNote(t *task) *note {
	if t.row.Answer == "" {
		return nil
	}
	mark := notemark.AnswerTo(t.command)
	if t.row.Answer == wording.UnlinkedByOperator {
		mark = notemark.Mark(t.command)
	}
	return &note{mark, wording.Paragraph(t.row.Answer)}
}

// NoteUnlink tells the users of a ticket that an operator has just unlinked it. The note is stored like the answer to a command.
func (w *Writer) NoteUnlink(key connectors.Key) error {
	if w == nil || !w.config.Settings.Links || !binding.TakesNotes(w.config.Core().Systems[w.config.System].Capabilities, w.config.Settings) {
		return nil
	}
	mark := notemark.UnlinkedAt(w.config.System, w.config.Now().UnixMilli())
	defer w.enqueue(item{kind: kindCommands, key: key})
	return w.saveRows(&task{key: key, command: string(mark), row: &agentv1.NoteTask{Answer: wording.UnlinkedByOperator}})
}

// runCommand runs the command of t and stores its answer, unless it has one. A command that is mistyped or
// was edited only gets an answer. A crash may repeat a command, but only before the ticket's next one. The results are as for perform.
func (w *Writer) runCommand(ctx context.Context, t *task, rec *connectors.Record) (failure, err error) {
	comments := rec.Comments()
	if note, ok := notemark.LinkIn(rec, w.config.Settings.LinkFrom); ok {
		note.At = w.config.Now()
		comments = append(slices.Clip(comments), note)
	}
	i := slices.IndexFunc(comments, func(c connectors.Entry) bool { return c.Key == t.command })
	if i < 0 || t.row.Answer != "" || rec.Deleted || w.config.Now().Sub(comments[i].At) > stages.MaxCommandAge {
		return nil, nil
	}
	c := &comments[i]
	if !notemark.IsByStaff(c) || !TakesCommands(w.caps, w.config.Settings) {
		return nil, nil
	}
	command, isCommand := notemark.ParseCommand(c)
	switch word, meant, isAttempt := notemark.ParseAttempt(c); {
	case isAttempt:
		t.row.Answer = wording.Mistyped(word, meant)
	case !isCommand:
	case !notemark.MayRun(c):
		t.row.Answer = wording.EditedCommand
	default:
		if t.row.Answer, failure = w.config.RunCommand(ctx, w.config.System, rec, c, command); failure != nil {
			return failure, nil
		}
	}
	return nil, w.saveRows(t)
}
