package agentcmd

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// addFlags adds the flags that select agents and the output format. nameKeys are as in
// render.AddOutputFlag.
func (f *selector) addFlags(c *cobra.Command, nameKeys ...string) {
	f.add(c)
	render.AddOutputFlag(c, nameKeys...)
}

// Sentences that the help of several commands shares.
const (
	recordHelp = "RECORD is a ticket number (OPS-12), the system's local key (10042) or Entente's record ID (32 hex digits).\n" +
		"It may also be a natural key of one field (ann@example.com). All but the ID may be prefixed with a system (tracker:OPS-12)."
	previewHelp = "The command first shows only a preview. To make the change, rerun it with --confirm and the hash that the preview prints."
)

func addPactFlag(c *cobra.Command, pact *string) {
	c.Flags().StringVar(pact, "sync", "", "the record's sync, if RECORD is ambiguous")
}

func addConfirmFlag(c *cobra.Command, hash *string) {
	c.Flags().StringVar(hash, "confirm", "", "hash printed by the preview; makes the change, unless its effect has changed since")
}

func addRateFlag(c *cobra.Command, rate *uint32) {
	c.Flags().Var((*rateValue)(rate), "rate", "maximum records to read per second, up to 1000 (0: no limit)")
}

// rateValue is a flag value between 0 and service.MaxRate.
type rateValue uint32

func (v *rateValue) Type() string   { return "int" }
func (v *rateValue) String() string { return fmt.Sprint(uint32(*v)) }

func (v *rateValue) Set(text string) error {
	rate, err := strconv.ParseUint(text, 10, 32)
	if err != nil || rate > service.MaxRate {
		return fmt.Errorf("want a number from 0 to %d", service.MaxRate)
	}
	*v = rateValue(rate)
	return nil
}

// timeValue is a flag value that accepts a date, a time or a duration. A duration counts
// back from now, or forward if future is set.
type timeValue struct {
	target **timestamppb.Timestamp
	future bool
}

func pastTime(target **timestamppb.Timestamp) *timeValue { return &timeValue{target: target} }

func (v *timeValue) Type() string { return "time" }

// String returns an absolute time, so that a repeated command selects the same period.
func (v *timeValue) String() string {
	if *v.target == nil {
		return ""
	}
	return (*v.target).AsTime().Format(time.RFC3339Nano)
}

func (v *timeValue) Set(text string) error {
	now := time.Now().Truncate(time.Millisecond)
	if d, ok := parseDuration(text); ok {
		if !v.future {
			d = -d
		}
		*v.target = timestamppb.New(now.Add(d))
		return nil
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		t, err := time.Parse(layout, text)
		if err != nil {
			continue
		}
		if v.future && !t.After(now) {
			return errors.New("the time is in the past")
		}
		*v.target = timestamppb.New(t)
		return nil
	}
	return errors.New("want a date (2026-01-31), a time (2026-01-31T08:00:00Z) or a duration (30d, 12h)")
}

// parseDuration parses a positive duration, or a number of days such as "30d".
func parseDuration(text string) (time.Duration, bool) {
	if digits, ok := strings.CutSuffix(text, "d"); ok {
		days, err := strconv.ParseUint(digits, 10, 16)
		return time.Duration(days) * 24 * time.Hour, err == nil
	}
	d, err := time.ParseDuration(text)
	return d, err == nil && d > 0
}
