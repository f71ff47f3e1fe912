package state

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
)

// Outcome is the result of one op. The values equal those of package wire.
type Outcome uint8

// Outcomes.
const (
	OutcomeApplied Outcome = 1 // merged, as the winner, the loser or a duplicate
	OutcomeRefused Outcome = 2 // permanently refused
	OutcomeRetry   Outcome = 3 // not processed; the seq is not consumed
	OutcomeGap     Outcome = 4 // the previous op is missing; the seq is not consumed
)

func (o Outcome) String() string {
	names := [...]string{"none", "applied", "refused", "retry", "gap"}
	if int(o) < len(names) {
		return names[o]
	}
	return "unknown"
}

// Reason is the stable code of an outcome other than applied. Package wire describes all codes.
type Reason string

// Reasons that Apply returns, in addition to those of packages pact and quota.
const (
	ReasonMalformed       Reason = "op.malformed"      // consumes the seq
	ReasonStampFuture     Reason = "stamp.future"      // consumes the seq
	ReasonStampBase       Reason = "stamp.base"        // consumes the seq
	ReasonForged          Reason = "author.forged"     // refused without consuming a seq
	ReasonSeqReused       Reason = "seq.reused"        // refused; another op has this seq
	ReasonSuperseded      Reason = "author.superseded" // consumes the seq; a newer incarnation has published
	ReasonGap             Reason = "seq.gap"
	ReasonEpoch           Reason = "epoch.changed" // retry
	ReasonPactUnknown     Reason = "pact.unknown"  // retry
	ReasonNotMember       Reason = "pact.not_member"
	ReasonPactVersion     Reason = "pact.version" // the document is not the next version
	ReasonPactNewer       Reason = "version.newer"
	ReasonQuotaPacts      Reason = "quota.pacts" // MaxPacts reached
	ReasonQuotaRecords    Reason = "quota.records"
	ReasonQuotaAuthors    Reason = "quota.authors" // retry; maxSiteAuthors or maxReseededAuthors reached
	ReasonQuotaRegisters  Reason = "quota.registers"
	ReasonNotBootstrapped Reason = "hub.readonly"     // Bootstrap has not been applied
	ReasonBootstrapped    Reason = "hub.bootstrapped" // Bootstrap was already applied

	// Reasons about ledgers, in addition to the codes of package ledger.
	ReasonNotListed      Reason = "pact.not_listed" // retry
	ReasonPactEnded      Reason = "pact.ended"      // retry
	ReasonPactErased     Reason = "pact.erased"     // retry
	ReasonInviteExpired  Reason = "invite.expired"
	ReasonQuotaLedger    Reason = "quota.ledger"
	ReasonReseedUnneeded Reason = "reseed.unneeded"

	// Reasons for Node commands.
	ReasonNodeMalformed Reason = "node.malformed"
	ReasonNodeRemoved   Reason = "node.removed" // names of removed nodes cannot be reused
	ReasonQuotaNodes    Reason = "quota.nodes"  // MaxNodes reached

	// Reasons for Agent commands.
	ReasonTokenInvalid Reason = "token.invalid"
	ReasonTokenUsed    Reason = "token.used" // by another key
	ReasonAgentRevoked Reason = "agent.revoked"
	ReasonQuotaAgents  Reason = "quota.agents" // MaxAgents reached
)

// OpResult is the result of one op.
type OpResult struct {
	Outcome Outcome
	Reason  Reason // empty if applied
	// Offset is the feed position of an applied op's effect: the op itself, its conflict record, or
	// a version that replaced it. A subscriber whose cursor has passed it has received the full
	// effect of the op.
	Offset crdt.Offset
}

// CommandResult is the result of one command.
type CommandResult struct {
	// Reason is set if the whole command was rejected. It is repeated in Ops.
	Reason Reason
	// Message explains the Reason of an AppendLedger.
	Message string
	// Ops has one result per op of a Publish, or per register of a Reseed followed by one for its
	// end.
	Ops []OpResult
	// Filled is the code of the storage limit that the site reached with this Publish, or "".
	Filled string
	// Verdict is set only for a Tally.
	Verdict command.Verdict
	// Minority means that a Tally, which lists every node's digest at an earlier Audit, shows this
	// replica to differ from the majority. The replica must stop.
	Minority bool
	// Compared reports whether a Tally refers to the audit that this replica recorded.
	Compared bool
}

// Result is the result of one log entry.
type Result struct {
	// Err wraps ErrPartialApply, and no other field is set. The caller must not acknowledge the
	// entry or store the state. Apply keeps returning the error until another state is loaded.
	Err error
	// Skipped means that the entry had already been applied. No other field is set.
	Skipped  bool
	Commands []CommandResult // one per command
	// Advanced lists the pacts whose head, document, epoch or full sites changed or that were
	// erased, sorted.
	Advanced []crdt.Pact
}
