// Package reports handles what an agent tells other sites besides edits: the state of its copies, and attestations.
//
// A change in this package is one edit of a field or of an entry, or the create or delete of a record. A batch is one delivery of
// the feed.
//
// Within agent, it may import keys/..., store/..., effect, entries, event, intents, links, model, pipeline, plan, record,
// stages, txn, waits and wording.
//
// # Copies
//
// A system tells other sites three things about its copy of a record: the number and URL that users see, the redacted texts
// that the copy still has, and the changes that the system has not applied. The stages emit the numbers and the reports of
// redacted texts. When those registers arrive, package feed calls [IndexNumber] and [ReceiveKept]. The other functions are queries.
//
// # Attestations
//
// The package detects a hub that withholds ops or shows members different histories, and
// tells partners whether their changes were applied.
//
// The feed omits overwritten versions, so a gap in sequence numbers proves nothing. Agents compare
// states instead. Some time after its local feed has changed, an agent that has read the feed to its end
// emits an attestation. That is a signed op with a hash of each bucket, a fixed share of the pact's records.
//
// In the feed, an attestation comes after all the ops that it covers. A receiver that has read the feed to its end must
// therefore have at least the attested state. It must have exactly that state in each bucket for which it has received
// nothing newer than the attestation.
//
// An agent also checks the hub by itself: the feed must reflect the ops that the hub acknowledged,
// and must reach every offset that the hub has reported.
//
// Each finding is an [Alarm], which lasts until a later check passes. Syncing continues meanwhile.
//
// Equal local feeds do not prove that the systems agree. An attestation therefore also carries an encrypted
// [Summary] of its author's systems. The driver passes the summary to [PublishAttestation], and partners get it from [List].
//
// The package owns the tables AttestationStates, PartnerAttestations and LostOps.
package reports
