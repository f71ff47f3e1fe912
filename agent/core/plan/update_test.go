package plan

import "testing"

func TestPending(t *testing.T) {
	// writable completes the facts for a received field that the system returned.
	writable := func(p Pending) Pending { p.Receives, p.Observed = true, true; return p }
	table[Pending, PlanAction]{
		{"a newer version is applied", writable(Pending{Version: VersionNewer}), PlanApply},
		{"a newer version replaces a rule's change", writable(Pending{Version: VersionNewer, Revert: true}), PlanApply},
		{"an older version is not applied", writable(Pending{Version: VersionOlder}), PlanSkip},
		{"the pact has no value", writable(Pending{Version: VersionNone}), PlanSkip},
		{"the field is send-only", Pending{Observed: true, Version: VersionNewer}, PlanSkip},
		{"an unknown local value is not overwritten", Pending{Receives: true, Version: VersionNewer}, PlanSkip},

		{"a debounced edit is not overwritten", writable(Pending{Version: VersionNewer, Debounced: true}), PlanSkip},
		{"a held field is not overwritten", writable(Pending{Version: VersionNewer, Held: true}), PlanSkip},
		{"an edit that the hub lacks is not overwritten", writable(Pending{Version: VersionNewer, AwaitsHub: true}), PlanAwaitHub},
		{"a held field does not wait for the hub", writable(Pending{Version: VersionNewer, Held: true, AwaitsHub: true}), PlanSkip},

		{"the current version", writable(Pending{Version: VersionSame}), PlanRefresh},
		{"the current version of a missing field", Pending{Receives: true, Version: VersionSame}, PlanSkip},
		{"a rule's change is undone", writable(Pending{Version: VersionSame, Revert: true}), PlanRevert},
		{"a rule's change is not undone during a debounce", writable(Pending{Version: VersionSame, Revert: true, Debounced: true}), PlanSkip},
	}.run(t)
}

func TestWrite(t *testing.T) {
	table[Write, WriteAction]{
		{"a different value", Write{Changes: true}, WriteValue},
		{"the write would change nothing", Write{}, WriteAdopt},
		{"another local status maps to the same value", Write{Equivalent: true, Changes: true}, WriteAdopt},
		{"a value without a mapping", Write{Unmappable: true}, WriteHold},
		{"an equivalent value needs no mapping", Write{Equivalent: true, Unmappable: true}, WriteAdopt},
	}.run(t)
}
