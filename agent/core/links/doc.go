// Package links manages the link between a shared record and a local record.
//
// A link exists in two places. The store has it as a shadow, which [Link] creates. The hub has it as a sealed link register,
// which [Emit] writes. A lost or stale store recovers its links from those registers ([RestoreLink]). The package also
//
//   - matches unlinked records by natural key ([MatchByKey]), and passes a link on to a local record that was moved or
//     recreated ([InheritLink]);
//   - finds the link that a record had in an earlier sync, or before a restore ([LoadAdoption]);
//   - marks the tickets that a person has linked, and links them again after a restore ([NotePair], [RestorePair]);
//   - keeps a record's followers, which are further local tickets that only receive its status and comments ([Follow]);
//   - relinks local records when an operator merges two shared records ([SyncMergeState]);
//   - tells the other sites when a system no longer returns a record ([ReportAbsent]);
//   - remembers the ticket into which a user has merged another ticket ([SurvivorOf]).
//
// It owns the tables Survivors and MergedRecords.
//
// Within agent, it may import keys/..., store/..., effect, event, fields, intents, model, plan, record, refs, txn
// and waits.
//
// # Existing records
//
// An existing record is a record that a system had before the sync began. Another site may already have a copy of it.
//
// Before a system shares its existing records, it announces them in a register, its crdt.LoadField. The order in which the hub
// accepts these announcements decides which system goes first, so two systems do not share their existing records at once.
//
//   - With a primary key, a later table reads its rows only after the first table has shared all of its rows. It then links the
//     rows that are equal. A table also waits for the tables that it refers to.
//   - Without a key, a later system that has existing records too waits until an operator chooses between copying and linking.
//     Until then, it neither shares its own existing records nor creates the first system's. New records sync meanwhile.
//
// Records with a natural key need no such order. If two sites share a contact with one e-mail address at once, both derive the
// same record ID, and so share one record.
//
// # Foreign keys
//
// A foreign key is a column that has the primary key of another row, its target; see pact.Field.IsForeignKey. The package makes
// a row wait for its targets, as an order waits for its customer.
//
// A foreign key is a plain value, so it is always sent and written as it is, even if its target does not exist. A row waits,
// with a quiet hold, only for a target that is known to be on its way or held. [NewTarget] finds that target at the site that
// has the row, and [MissingKeyTarget] and [OutdatedKeyTargets] find it at the other sites. The wait also keeps an order from
// being attached to a different customer with the same primary key. Rows that refer to each other in a cycle do not wait for
// each other. Package refs orders the deletes.
//
// The package stores these waits through package refs, under the natural ID of the target: the ID that is derived from its key.
package links
