package rpc

import (
	"context"

	"github.com/entente-sync/entente/proto/wire"
)

var _ wire.BlobServer = (*Server)(nil)

// WatchRequests implements wire.BlobServer.
func (s *Server) WatchRequests(ctx context.Context, send func(wire.BlobRequest) error) error {
	who, leave, err := s.enter(ctx, s.wanters)
	if err != nil {
		return err
	}
	defer leave()
	ctx, cancel := s.untilDraining(ctx)
	defer cancel()
	return s.cfg.Blobs.WatchRequests(ctx, who, send)
}

// Put implements wire.BlobServer.
func (s *Server) Put(ctx context.Context, want uint64, recv func() ([]byte, error)) error {
	who, leave, err := s.enter(ctx, s.putters)
	if err != nil {
		return err
	}
	defer leave()
	ctx, cancel := s.untilDraining(ctx)
	defer cancel()
	return s.cfg.Blobs.Put(ctx, who, want, recv)
}

// Get implements wire.BlobServer.
func (s *Server) Get(ctx context.Context, c wire.BlobRef, from int64, send func([]byte) error) error {
	who, leave, err := s.enter(ctx, s.getters)
	if err != nil {
		return err
	}
	defer leave()
	ctx, cancel := s.untilDraining(ctx)
	defer cancel()
	return s.cfg.Blobs.Get(ctx, who, c, from, send)
}
