//go:build !linux && !darwin

package adminrpc

func peerUID(int) string { return "" }
