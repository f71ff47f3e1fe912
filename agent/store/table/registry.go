package table

import (
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The tables of the agent's store, grouped by the package that owns them. Each has a row message, a
// unique prefix byte, a name for error messages, and the parts of its keys.
var (
	// agent/store/localfeed
	Feeds         = define[agentv1.Feed]('F', "feeds", pact)
	Records       = definePacked('@', "records", pact, text("type"), record)
	Batches       = define[agentv1.StoredBatch]('_', "batches", pact, number("batch"))
	Echoes        = define[agentv1.Echo]('1', "echoes", pact, number("batch"))
	Registers     = definePacked('f', "spilled registers", pact, text("type"), record, field)
	Buckets       = define[agentv1.Buckets]('(', "buckets", pact)
	Usages        = define[agentv1.Usage]('=', "usages", pact)
	OpenConflicts = define[agentv1.OpenConflict]('x', "open conflicts", pact, text("type"), record, field)
	Children      = define[agentv1.Marker]('k', "children", pact, id("parent"), id("child"))
	NaturalKeys   = defineRefs('N', "natural keys", pact, id("natural ID"))
	SharedKeys    = define[agentv1.Marker]('n', "further records of natural keys", pact, id("natural ID"), record)
	SharedNumbers = define[agentv1.Marker]('.', "shared numbers", pact, text("number"), text("type"), record)
	KeyFields     = define[agentv1.KeyFields]('M', "key fields", pact)
	KeyWaitCounts = define[agentv1.KeyWaitCounts]('$', "key wait counts", pact)

	// agent/store/wait
	Waits = define[agentv1.Wait]('q', "waits", text("owner"), text("event"), text("target"), number("order"), text("subject"))

	// agent/store/outbox
	OutboxStates = define[agentv1.OutboxState]('O', "outbox states", pact)
	OutboxPages  = define[agentv1.OutboxPage]('o', "outbox pages", pact, number("page"))

	// agent/store/shadow
	Shadows          = definePacked('r', "spilled shadows", system, record)
	SuspendedShadows = definePacked('D', "suspended shadows", system, record)
	Links            = define[agentv1.Link]('l', "links", system, localKey)
	LocalNumbers     = define[agentv1.Marker](',', "local numbers", system, text("number"), record)
	LinkCounts       = define[agentv1.LinkCount]('#', "link counts", system)
	EntryLinks       = define[agentv1.EntryLink]('c', "entry links", system, id("parent"), text("entry path"))
	ChildLinks       = define[agentv1.ChildLink]('d', "child links", system, id("child"))
	LeftoverEntries  = define[agentv1.LeftoverEntries]('U', "leftover entries", system, record)
	UnlinkedRecords  = define[agentv1.UnlinkedRecord]('e', "unlinked records", system, id("natural ID"), localKey)
	Followers        = define[agentv1.Marker](0xa0, "followers", system, record, id("follower"))
	NaturalIDs       = defineRefs('g', "natural IDs of unlinked records", system, localKey)

	// agent/store/journal
	JournalPages    = define[agentv1.JournalPage]('J', "journal pages", pact, number("part"))
	JournalIndexes  = define[agentv1.JournalIndex]('j', "journal indexes", pact, text("hash prefix"), number("part"))
	JournalTimes    = define[agentv1.JournalPart]('K', "journal times", number("time"), pact, number("part"))
	JournalStates   = define[agentv1.JournalState](':', "journal states", pact)
	BindingVersions = define[agentv1.BindingVersion]('v', "binding versions", system, number("number"))
	ActiveBindings  = define[agentv1.ActiveBinding]('V', "active bindings", system)
	Undos           = define[agentv1.Undo]('u', "undos", number("number"))

	// agent/store/pactrows
	PactOrigins  = define[agentv1.PactOrigin]('{', "pact origins", pact)
	BoundSystems = define[agentv1.BoundSystem]('}', "bound systems", system)

	// agent/store/verified
	VerifyResults = define[agentv1.VerifyResult](0x90, "verify results", system)
	Findings      = define[agentv1.Finding](0x91, "findings", system, text("slot"), localKey, record)

	// agent/core
	EarlyWrites = definePacked('2', "early writes", number("first intent"))

	// agent/core/txn
	Identity   = define[agentv1.Identity]('a', "identity")
	ErasedKeys = define[agentv1.ErasedKey]('4', "erased keys", system, id("key hash"))

	// agent/core/waits
	SystemStates = define[agentv1.SystemState]('s', "system states", system)
	Work         = define[agentv1.WorkState]('w', "work", system, text("item"))
	Tombstones   = define[agentv1.Tombstone]('t', "tombstones", system, localKey)
	Holds        = define[agentv1.Holds]('h', "holds", system, record)
	AlertCounts  = define[agentv1.AlertCount]('?', "alert counts", system, text("code"), text("cause"))
	Brakes       = define[agentv1.Brake]('z', "brakes", system, text("kind"))

	// agent/core/intents
	Intents            = definePacked('i', "intents", system, record)
	SuspendedIntents   = definePacked('I', "suspended intents", system, record)
	UnconfirmedIntents = definePacked('~', "unconfirmed intents", system, record, number("intent"))
	BackfillTimes      = define[agentv1.BackfillTimes]('%', "backfill times", system)
	Duplicates         = definePacked('^', "duplicates", system, localKey)

	// agent/core/record
	TableRecoveries = define[agentv1.TableRecovery]('3', "table recoveries", system)

	// agent/core/refs
	Referrers   = define[agentv1.Marker]('L', "referrers", system, text("target"), text("referring system"), record)
	UnlinkMarks = defineRefs('A', "unlink marks", system, localKey)

	// agent/core/fields
	DefendedEdits     = define[agentv1.DefendedEdit]('C', "defended edits", system, record, field)
	OverwrittenValues = define[agentv1.OverwrittenValue]('`', "overwritten values", system, record, field, number("number"))
	SyncLoops         = define[agentv1.SyncLoop]('E', "sync loops", system, record, field)

	// agent/core/links
	Survivors     = defineRefs('>', "merge survivors", system, id("merged record"))
	MergedRecords = define[agentv1.Marker]('<', "merged records", system, id("survivor"), id("merged record"))
	Commands      = define[agentv1.NoteTask](0xa1, "commands", system, localKey, text("comment"))

	// agent/core/erasure
	Erasures = define[agentv1.Erasure]('5', "erasures", pact, text("type"), record)

	// agent/core/pipeline
	SelectedRecords = define[agentv1.Marker]('+', "selected records", system, localKey)
	FileSums        = define[agentv1.FileSum]('S', "file sums", system, localKey, text("attachment"))
	FetchedFiles    = define[agentv1.Marker]('G', "fetched files", system, id("child"))

	// agent/core/scan
	Scans     = define[agentv1.Scan]('W', "scans", system, text("slot"))
	ScanItems = define[agentv1.ScanItem]('m', "scan items", system, text("slot"), text("stage"), localKey)
	Pauses    = define[agentv1.Pause]('H', "pauses", system)

	// agent/core/feed
	DisclosureScans = define[agentv1.DisclosureScan]('8', "disclosure scans", pact)

	// agent/core/reports
	AttestationStates   = define[agentv1.AttestationState](')', "attestation states", pact)
	PartnerAttestations = define[agentv1.PartnerAttestation]('[', "partner attestations", pact, text("site"), text("agent"))
	LostOps             = define[agentv1.LostOp](']', "lost ops", pact, text("type"), record, field)

	// agent/driver/notes
	NoteTasks = define[agentv1.NoteTask]('&', "note tasks", system, record, text("subject"))

	// agent/driver/systemio
	MirrorRecords = define[agentv1.MirrorRecord]('X', "mirror records", system, localKey)
	MirrorKeys    = define[agentv1.MirrorKey]('Y', "mirror keys", system, text("correlation key"))
	MirrorWrites  = define[agentv1.MirrorWrite]('Z', "mirror writes", system, text("local or correlation key"))
)

// Key parts that many tables have.
var (
	pact     = text("pact")
	system   = text("system")
	record   = id("record")
	field    = text("field")
	localKey = text("local key")
)

func text(name string) keyPart   { return keyPart{name: name} }
func id(name string) keyPart     { return keyPart{name: name, size: len(crdt.RecordID{})} }
func number(name string) keyPart { return keyPart{name: name, size: 8} }

// registry lists all tables with untyped rows. A packed one has only its layout.
var registry []*Table[proto.Message]

// define registers a table whose rows are messages of type M.
func define[M any, P interface {
	*M
	proto.Message
}](prefix byte, name string, key ...keyPart) *Table[P] {
	l := &layout{prefix: prefix, name: name, key: key}
	registry = append(registry, newTable(l, func() proto.Message { return P(new(M)) }))
	return newTable(l, func() P { return new(M) })
}

// definePacked registers a table whose owner must wrap it with [Pack].
func definePacked(prefix byte, name string, key ...keyPart) *Table[[]byte] {
	l := &layout{prefix: prefix, name: name, key: key}
	registry = append(registry, &Table[proto.Message]{layout: l})
	return &Table[[]byte]{layout: l}
}

// defineRefs registers a table whose rows are record IDs.
func defineRefs(prefix byte, name string, key ...keyPart) *Table[crdt.RecordID] {
	return Convert(define[agentv1.RecordRef](prefix, name, key...),
		func(id crdt.RecordID) *agentv1.RecordRef { return &agentv1.RecordRef{Record: id[:]} },
		func(d *Decoder, m *agentv1.RecordRef) crdt.RecordID { return d.ID(m.Record) })
}

func newTable[M proto.Message](l *layout, empty func() M) *Table[M] {
	return &Table[M]{
		layout:  l,
		encode:  func(buf *[]byte, m M) error { return marshal(buf, m) },
		missing: empty,
		decode: func(b []byte) (M, error) {
			m := empty()
			return m, unmarshal(b, m)
		},
	}
}
