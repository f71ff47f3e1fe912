package service

import (
	"context"

	"google.golang.org/protobuf/types/known/timestamppb"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// GetActivity returns the hourly counts of each running system.
func (s *StatusService) GetActivity(context.Context, *adminv1.GetActivityRequest) (*adminv1.GetActivityResponse, error) {
	resp, now := &adminv1.GetActivityResponse{}, s.Now()
	for _, system := range s.Systems {
		one := &adminv1.SystemActivity{System: system.Name, Pact: string(system.Pact.Name)}
		for _, h := range s.Activity.Recent(system.Name, now) {
			one.Hours = append(one.Hours, &adminv1.ActivityHour{Start: timestamppb.New(h.Start), Sent: h.Sent, Written: h.Written})
		}
		resp.Systems = append(resp.Systems, one)
	}
	return resp, nil
}
