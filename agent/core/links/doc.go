// Package links manages the link between a shared record and a local record.
//
// A link exists in two places: in the store, as a shadow, and at the hub, as a sealed link register
// from which a lost or stale store recovers it ([RestoreLink]). [Link] creates the first and [Emit]
// the second. The package also
//
//   - matches unlinked records by natural key ([MatchByKey]), and passes a link on to a record that
//     moved or was recreated ([InheritLink]);
//   - finds the link that a record had in an earlier sync, or before a restore ([LoadAdoption]);
//   - keeps the followers of a record ([Follow]);
//   - relinks local records when an operator merges two shared records ([SyncMergeState]);
//   - reports records that their system no longer returns to the other sites ([ReportAbsent]), and
//     tracks the local records that they were merged into ([SurvivorOf]).
//
// It owns the tables Survivors and MergedRecords.
//
// Within agent, it may import keys/..., store/..., effect, event, fields, intents, model, plan, record, refs, txn
// and waits.
//
// # Existing records
//
// The package handles the records that a system had before it was bound, of which another site may have a copy.
//
// A system announces in its crdt.LoadField that it is about to share such records. The hub's order of these
// announcements decides which system goes first, so no two share theirs at once.
//
//   - With a primary key, a later system reads its rows after the first has shared all of its own, and links the
//     equal ones. It also waits for the tables that it refers to.
//   - Without a key, a later system that has such records too shares none of them, and creates none of the first
//     system's, until an operator chooses between copying and linking. New records sync meanwhile.
//
// A natural key needs neither, because two sites that share it at once share one record.
//
// # Foreign keys
//
// The package orders the rows that hold each other's primary keys; see pact.Field.IsForeignKey.
//
// A foreign key is a plain value, so it is always sent and written as it is, even if its target does not exist.
// A row only waits, with a quiet hold, for a target that is known to be on its way or held: [NewTarget] at the
// site that has the row, [MissingKeyTarget] and [OutdatedKeyTargets] at the others. That also keeps a row from being attached to
// a different row with the same key. Rows of a cycle do not wait for each other. Package refs orders the deletes.
//
// The package stores its waits through package refs, under the natural ID of the target's key.
package links
