package plan

import "testing"

func TestReadBackWithHistory(t *testing.T) {
	rows := table[ReadBack, ConfirmAction]{
		{"the history proves an ambiguous write", ReadBack{Wrote: true, Match: MatchExact}, ConfirmStored},
		{"the history proves a write that the system stored differently", ReadBack{Done: true, Wrote: true}, ConfirmStored},
		{"the write replaced an edit", ReadBack{Done: true, Wrote: true, EditedBefore: true, Match: MatchExact}, ConfirmStored},
		{"a user edited the written value", ReadBack{Done: true, Wrote: true, EditedAfter: true}, ConfirmEdited},
		{"a user edited the written value and then restored it", ReadBack{Done: true, Wrote: true, EditedAfter: true, Match: MatchExact}, ConfirmStored},
		{"a user shortened the written text", ReadBack{Done: true, Wrote: true, EditedAfter: true, Match: MatchConverted}, ConfirmEdited},

		{"a successful write changed nothing", ReadBack{Done: true, Unchanged: true}, ConfirmStored},
		{"a successful write left another text", ReadBack{Done: true, Unchanged: true, Kept: true}, ConfirmHoldKept},
		{"a write changed nothing, and a user edited the field", ReadBack{Done: true, EditedBefore: true}, ConfirmAmbiguousEdit},
		{"a user entered the written value", ReadBack{EditedBefore: true, Match: MatchExact}, ConfirmStored},
		{"an ambiguous write is absent", ReadBack{Unchanged: true}, ConfirmNotWritten},
		{"an ambiguous write is absent, and a user edited the old value", ReadBack{EditedBefore: true}, ConfirmNotWritten},
		{"the old value only resembles the new one", ReadBack{Unchanged: true, Match: MatchNormalized}, ConfirmNotWritten},

		{"a create stored the value", ReadBack{Create: true, Done: true, Match: MatchExact}, ConfirmStored},
		{"a user edited the new record", ReadBack{Create: true, Done: true, EditedBefore: true, Replaced: true}, ConfirmEdited},
		{"the create set the initial status", ReadBack{Create: true, Done: true, Replaced: true}, ConfirmIgnored},

		{"the system reverted a transition", ReadBack{Done: true, Wrote: true, Revisited: true}, ConfirmHoldStuck},
		{"a user reverted a transition", ReadBack{Done: true, Wrote: true, EditedAfter: true, Revisited: true}, ConfirmEdited},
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
		{"the revision proves that a create ignored the value", ReadBack{Create: true, Done: true, SameRevision: true, Replaced: true}, ConfirmIgnored},
		{"without the revision, a user may have replaced a created value", ReadBack{Create: true, Done: true, Replaced: true}, ConfirmUnexplained},

		{"the read-back is the written value", ReadBack{Match: MatchExact}, ConfirmStored},
		{"the read-back is the normalized value", ReadBack{Match: MatchNormalized}, ConfirmStored},
		{"the read-back is the truncated value", ReadBack{Done: true, Match: MatchConverted}, ConfirmStored},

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
