package main

// callAllowance is the number of API calls by which a connector may exceed maxCallsPerRecord and
// maxCallsPerEdit, because its vendor's API requires them. Any further call fails the benchmark.
type callAllowance struct {
	// extraFirstLoad is per record. The other two are per edit, and per side that uses
	// the connector.
	extraFirstLoad, extraField, extraComment float64
	reason                                   string
}

// callAllowances is keyed by the simulator's name.
var callAllowances = map[string]callAllowance{
	"azuredevops": {
		extraFirstLoad: 1.05, extraComment: 1,
		reason: "comments are read for one work item at a time, and are not part of its revisions",
	},
	"servicedeskplus": {
		extraFirstLoad: 2, extraField: 1, extraComment: 2,
		reason: "a request and its notes are read one request at a time, and the API does not report which of them changed",
	},
	"servicedeskplus-onprem": {
		// These cover a ticket whose notes are not cached. Which tickets those are varies between runs.
		extraFirstLoad: 5, extraField: 4, extraComment: 6,
		reason: "as in the cloud, and the list of notes lacks their text, so each note that is not cached takes a call",
	},
	"zendesk": {
		extraFirstLoad: 1, extraField: 1.5,
		reason: "audits and comments are read one ticket at a time, or for the whole account; a status change sends two webhooks, which do not identify the revision of the ticket, so each causes a read",
	},
}

func (a callAllowance) extraPerEdit(kind string) float64 {
	if kind == "comment" {
		return a.extraComment
	}
	return a.extraField
}
