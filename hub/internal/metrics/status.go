package metrics

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/hub/replica/disk"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var diskLevels = map[disk.Level]adminv1.NodeStatus_DiskLevel{
	disk.LevelOK: adminv1.NodeStatus_DISK_LEVEL_OK, disk.LevelLow: adminv1.NodeStatus_DISK_LEVEL_LOW, disk.LevelReadOnly: adminv1.NodeStatus_DISK_LEVEL_FULL,
}

// Status returns the measurements that the admin API reports. It leaves Node and Unhealthy empty.
func (s Sources) Status(now time.Time) *adminv1.NodeStatus {
	replica := s.Replica.Status()
	status := &adminv1.NodeStatus{
		Disputed: replica.Disputed, StoredBytes: dirSize(s.Dir), FreeBytes: replica.Disk.FreeBytes, DiskLevel: diskLevels[replica.Disk.Level], Backups: s.backupStatus(),
	}
	if issuer := s.Issuer(); issuer != nil {
		status.IssuerExpireTime = timestamppb.New(issuer.NotAfter)
	}
	if root := s.rootOf(s.Certificate(), now); root != nil {
		status.RootExpireTime = timestamppb.New(root.NotAfter)
	}
	for agent, at := range s.Presence.LastReports() {
		status.Contacts = append(status.Contacts, &adminv1.AgentContact{Site: string(agent.Site), Agent: string(agent.Name), Time: timestamppb.New(at)})
	}
	for member, lag := range s.Fanout.Lags() {
		status.Feeds = append(status.Feeds, &adminv1.FeedLag{Site: string(member.Site), Pact: string(member.Pact), Behind: durationpb.New(lag.Behind)})
	}
	return status
}

func (s Sources) backupStatus() *adminv1.BackupStatus {
	schedule := s.Backups.Schedule
	if schedule == nil {
		return nil
	}
	newest, failures := s.Backups.Status()
	status := &adminv1.BackupStatus{
		Interval: durationpb.New(schedule.Interval), KeepCount: int32(schedule.Retention.Count), KeepAge: durationpb.New(schedule.Retention.Age),
		Encrypted: len(schedule.Recipients) > 0, LastBytes: newest.Bytes, Failures: failures,
	}
	if !newest.Verified.IsZero() {
		status.LastSuccess = timestamppb.New(newest.Verified)
	}
	if err := s.Backups.LastError(); err != nil {
		status.Error = err.Error()
	}
	return status
}
