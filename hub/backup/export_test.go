package backup

// Fixtures for the external test package, which is needed because backuptest imports this one.
var (
	NewState = newState
	HeaderOf = headerOf
	BodyOf   = bodyOf
)

// HubID is the hub ID in the fixtures.
var HubID = hubID
