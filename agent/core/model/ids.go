package model

// IntentID identifies one write. It is unique within a store.
type IntentID uint64
