package rules

import "testing"

func TestReadBackWithHistory(t *testing.T) {
	rows := table[ReadBack, ConfirmAction]{
		{"the history proves an ambiguous write", ReadBack{Wrote: true, Match: MatchExact}, ConfirmStored},
		{"whatever the system made of the value", ReadBack{Done: true, Wrote: true}, ConfirmStored},
		{"the write replaced an edit", ReadBack{Done: true, Wrote: true, EditedBefore: true, Match: MatchExact}, ConfirmStored},
		{"a user edited the written value", ReadBack{Done: true, Wrote: true, EditedAfter: true}, ConfirmEdited},
		{"and then restored it", ReadBack{Done: true, Wrote: true, EditedAfter: true, Match: MatchExact}, ConfirmStored},
		{"a user shortened the written text", ReadBack{Done: true, Wrote: true, EditedAfter: true, Match: MatchConverted}, ConfirmEdited},

		{"a successful write changed nothing", ReadBack{Done: true, Unchanged: true}, ConfirmStored},
		{"a user edited around that write", ReadBack{Done: true, EditedBefore: true}, ConfirmAmbiguousEdit},
		{"a user entered the written value", ReadBack{EditedBefore: true, Match: MatchExact}, ConfirmStored},
		{"an ambiguous write is absent", ReadBack{Unchanged: true}, ConfirmNotWritten},
		{"and a user edited the old value", ReadBack{EditedBefore: true}, ConfirmNotWritten},
		{"the old value only resembles the new one", ReadBack{Unchanged: true, Match: MatchNormalized}, ConfirmNotWritten},

		{"a create", ReadBack{Create: true, Done: true, Match: MatchExact}, ConfirmStored},
		{"a user edited the new record", ReadBack{Create: true, Done: true, EditedBefore: true, Replaced: true}, ConfirmEdited},
		{"the create set the initial status", ReadBack{Create: true, Done: true, Replaced: true}, ConfirmIgnored},

		{"the system reverted a transition", ReadBack{Done: true, Wrote: true, Revisited: true}, ConfirmHoldStuck},
		{"a user reverted it", ReadBack{Done: true, Wrote: true, EditedAfter: true, Revisited: true}, ConfirmEdited},
		{"the system dropped a person", ReadBack{Done: true, PersonDropped: true}, ConfirmHoldPerson},
		{"a user removed the person", ReadBack{Done: true, Wrote: true, EditedAfter: true, PersonDropped: true}, ConfirmEdited},
	}
	for i := range rows {
		rows[i].facts.History = true
	}
	rows.run(t)
}

func TestReadBackWithoutHistory(t *testing.T) {
	table[ReadBack, ConfirmAction]{
		{"the revision proves any read-back", ReadBack{Done: true, SameRevision: true}, ConfirmStored},
		{"and that a create ignored the value", ReadBack{Create: true, Done: true, SameRevision: true, Replaced: true}, ConfirmIgnored},
		{"without it, a user may have replaced the value", ReadBack{Create: true, Done: true, Replaced: true}, ConfirmUnexplained},

		{"the written value", ReadBack{Match: MatchExact}, ConfirmStored},
		{"its normalized form", ReadBack{Match: MatchNormalized}, ConfirmStored},
		{"its truncated form", ReadBack{Done: true, Match: MatchConverted}, ConfirmStored},

		{"an ambiguous write left the old value", ReadBack{Unchanged: true}, ConfirmNotWritten},
		{"the old value only resembles the new one", ReadBack{Unchanged: true, Match: MatchNormalized}, ConfirmNotWritten},
		{"the old value is the new one", ReadBack{Unchanged: true, Match: MatchExact}, ConfirmStored},
		{"a third value after an ambiguous write", ReadBack{Repeated: true}, ConfirmAmbiguousEdit},

		{"a third value after a successful write", ReadBack{Done: true}, ConfirmUnexplained},
		{"the same third value again", ReadBack{Done: true, Repeated: true}, ConfirmEcho},

		{"the system reverted a transition", ReadBack{Done: true, SameRevision: true, Revisited: true}, ConfirmHoldStuck},
		{"an ambiguous transition did not happen", ReadBack{Unchanged: true, Revisited: true}, ConfirmNotWritten},
		{"the system dropped a person", ReadBack{Done: true, SameRevision: true, PersonDropped: true}, ConfirmHoldPerson},
		{"an ambiguous write of a person did not happen", ReadBack{Unchanged: true, PersonDropped: true}, ConfirmNotWritten},
	}.run(t)
}
