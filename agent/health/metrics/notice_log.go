package metrics

import (
	"context"
	"log/slog"

	"github.com/entente-sync/entente/agent/core/effect"
)

// noticeLine is the log level and message for a kind of notice.
type noticeLine struct {
	level   slog.Level
	message string
}

var noticeLines = map[effect.NoticeKind]noticeLine{
	effect.NoticeHoldOpened:    {slog.LevelWarn, "opened a hold; see entente inbox"},
	effect.NoticeDropped:       {slog.LevelWarn, "dropped a change that the hub delivered; see entente inbox"},
	effect.NoticeRefused:       {slog.LevelWarn, "the hub refused a change permanently"},
	effect.NoticeInDoubt:       {slog.LevelWarn, "a write has an unknown result; checking the system before a retry"},
	effect.NoticeLateWrite:     {slog.LevelWarn, "a write with an unknown result took effect late"},
	effect.NoticeStaleStore:    {slog.LevelWarn, "the agent's store is older than its changes on the hub, as after a restore from backup"},
	effect.NoticeNewEpoch:      {slog.LevelWarn, "the hub was restored from backup or lost its data"},
	effect.NoticeBraked:        {slog.LevelWarn, "a brake engaged; see entente inbox"},
	effect.NoticeSuperseded:    {slog.LevelWarn, "another copy of this agent has taken over"},
	effect.NoticeUnsent:        {slog.LevelWarn, "a local edit was not sent, because the field is receive-only"},
	effect.NoticeSharedAccount: {slog.LevelWarn, "a person or a rule edits records under the agent's account; the edits are synced, but the agent should have an account of its own"},
	effect.NoticeOverwritten:   {slog.LevelInfo, "overwrote a local value that was not shared; to restore it, see entente inbox --all"},
	effect.NoticeClamped:       {slog.LevelWarn, "an edit is dated in the future and counts as made now"},
	effect.NoticeAlarm:         {slog.LevelError, "the hub may be withholding changes or showing members different histories; see entente status"},
	effect.NoticeAlarmCleared:  {slog.LevelInfo, "an alarm about the hub has cleared"},
	effect.NoticeRestored:      {slog.LevelInfo, "restored the value that lost a conflict"},
	effect.NoticeResumed:       {slog.LevelInfo, "a pause expired; syncing resumes"},
	effect.NoticeHoldClosed:    {slog.LevelDebug, "closed a hold"},
	effect.NoticeShared:        {slog.LevelDebug, "shared a local record"},
	effect.NoticeEdit:          {slog.LevelDebug, "captured a local edit"},
	effect.NoticeCreated:       {slog.LevelDebug, "created a record"},
	effect.NoticeUpdated:       {slog.LevelDebug, "confirmed an update"},
	effect.NoticeEntryWritten:  {slog.LevelDebug, "confirmed the write of an entry"},
	effect.NoticeQueued:        {slog.LevelDebug, "queued a received change"},
	effect.NoticeConflict:      {slog.LevelDebug, "two edits conflict; see entente inbox"},
	effect.NoticeCommand:       {slog.LevelDebug, "a note has a command"},
	effect.NoticeRestricted:    {slog.LevelDebug, "a restricted record is not shared"},
	effect.NoticeUnheard:       {slog.LevelDebug, "a comment on a one-way copy is not sent"},
	effect.NoticeOversize:      {slog.LevelDebug, "a file is not sent"},
	effect.NoticeKeyArrived:    {slog.LevelDebug, "the encryption key of a received value has arrived"},
	effect.NoticeUnapplied:     {slog.LevelDebug, "a received value cannot be applied"},
}

// LogNotice writes a notice of the core to the log, without field values.
func LogNotice(log *slog.Logger, n effect.Notice) {
	line, ok := noticeLines[n.Kind]
	if !ok {
		line = noticeLine{slog.LevelDebug, string(n.Kind)}
	}
	if n.Repeated { // neither a hostile peer nor a bulk change may fill the log
		line.level = slog.LevelDebug
	}
	if !log.Enabled(context.Background(), line.level) {
		return
	}
	attrs := []any{"kind", string(n.Kind)}
	if n.System != "" {
		attrs = append(attrs, "system", n.System)
	}
	if n.Pact != "" {
		attrs = append(attrs, "pact", string(n.Pact))
	}
	if !n.Record.IsZero() {
		attrs = append(attrs, "record", n.Record.String(), "field", string(n.Field))
	}
	if n.Code != "" {
		attrs = append(attrs, "code", n.Code)
	}
	if !n.Author.IsZero() {
		attrs = append(attrs, "claimed_author", n.Author.String())
	}
	if n.Partner != "" {
		attrs = append(attrs, "partner", n.Partner)
	}
	log.Log(context.Background(), line.level, line.message, attrs...)
}
