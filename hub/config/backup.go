package config

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// backupFile is the backup section: the encryption of backups, and the schedule and destination of
// automatic ones.
type backupFile struct {
	Recipients []string      `yaml:"recipients" doc:"age public keys for which backups are encrypted"`
	Plain      bool          `yaml:"plain" doc:"write unencrypted backups; excludes recipients"`
	Every      time.Duration `yaml:"every" doc:"interval of automatic backups; default none"`
	Keep       struct {
		Count int           `yaml:"count" doc:"keep this many of the newest backups"`
		Age   time.Duration `yaml:"age" doc:"also keep all backups younger than this"`
	} `yaml:"keep" doc:"retention of automatic backups; default: keep all"`
	To string  `yaml:"to" doc:"a directory that all nodes share, or s3://BUCKET/PREFIX"`
	S3 *s3File `yaml:"s3" doc:"settings for an S3 destination"`
}

type s3File struct {
	Endpoint  string                `yaml:"endpoint" doc:"URL of an S3-compatible service; default AWS"`
	Region    string                `yaml:"region,required" doc:"region of the bucket"`
	PathStyle bool                  `yaml:"path_style" doc:"put the bucket name in the URL's path instead of its host name"`
	AccessKey configfile.SecretFile `yaml:"access_key,required" doc:"access key ID"`
	SecretKey configfile.SecretFile `yaml:"secret_key,required" doc:"secret access key"`
	CA        string                `yaml:"ca" doc:"PEM file with the CA of the endpoint's certificate"`
}

// Limits of a backup schedule.
const (
	minBackupInterval = time.Minute
	maxBackupInterval = 31 * 24 * time.Hour
	maxKeptBackups    = 10_000
)

const schemeS3 = "s3://"

// load validates the section and returns the schedule, or nil if there is none.
func (f *backupFile) load(r *configfile.File) *backup.Schedule {
	const at = "/backup"
	recipients, err := backup.ParseRecipients([]byte(strings.Join(f.Recipients, "\n")))
	if err != nil {
		r.Fail(at+"/recipients", "", "%v", err)
	}
	if f.Plain && len(f.Recipients) > 0 {
		r.Fail(at+"/plain", "remove one of the two", "plain and recipients are mutually exclusive")
	}
	if f.To == "" && f.Every == 0 {
		if f.Keep.Count != 0 || f.Keep.Age != 0 || f.S3 != nil {
			r.Fail(at, "add every and to", "keep and s3 need a schedule")
		}
		return nil
	}
	switch {
	case f.To == "":
		r.Fail(at, "add to: DIRECTORY or to: s3://BUCKET/PREFIX", "the schedule has no destination")
	case f.Every == 0:
		r.Fail(at, "add every: 24h", "the schedule has no interval")
	default:
		checkRange(r, at+"/every", f.Every, minBackupInterval, maxBackupInterval)
	}
	checkRange(r, at+"/keep/count", f.Keep.Count, 0, maxKeptBackups)
	if f.Keep.Age < 0 {
		r.FailValue(at+"/keep/age", "", "is %s, want 0 or more", f.Keep.Age)
	}
	if !f.Plain && len(f.Recipients) == 0 {
		r.Fail(at, "add recipients: [age1...], or plain: true", "backups contain all of the hub's data, so choose whether to encrypt them")
	}
	return &backup.Schedule{
		Interval: f.Every, Retention: backup.Retention{Count: f.Keep.Count, Age: f.Keep.Age}, Recipients: recipients, Destination: f.destination(r, at),
	}
}

func (f *backupFile) destination(r *configfile.File, at string) backup.Destination {
	rest, isS3 := strings.CutPrefix(f.To, schemeS3)
	switch {
	case !isS3 && f.S3 != nil:
		r.Fail(at+"/to", "write s3://BUCKET/PREFIX", "is a directory, but /backup/s3 describes a bucket")
	case !isS3:
		return backup.Directory(r.Path(f.To))
	case f.S3 == nil:
		r.Fail(at, "add s3: {region: ..., access_key: {file: ...}, secret_key: {file: ...}}", "the S3 destination has no region and credentials")
	default:
		name, prefix, _ := strings.Cut(rest, "/")
		if name == "" {
			r.Fail(at+"/to", "write s3://BUCKET/PREFIX", "the bucket name is missing")
		}
		return f.S3.load(r, at+"/s3", name, strings.Trim(prefix, "/"))
	}
	return nil
}

func (f *s3File) load(r *configfile.File, at, bucket, prefix string) backup.Destination {
	cfg := backup.S3Config{
		Bucket: bucket, Prefix: prefix, Region: f.Region, Endpoint: f.Endpoint, PathStyle: f.PathStyle,
	}
	if f.Endpoint != "" {
		if u, err := url.Parse(f.Endpoint); err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
			r.FailValue(at+"/endpoint", "write https://HOST:PORT", "%q is not an HTTP or HTTPS URL", f.Endpoint)
		}
	}
	f.AccessKey.Check(r, at+"/access_key")
	f.SecretKey.Check(r, at+"/secret_key")
	access, secret := r.Path(f.AccessKey.File), r.Path(f.SecretKey.File)
	cfg.Credentials = func() (string, string, error) {
		a, err1 := configfile.ReadSecret(access, os.ReadFile)
		s, err2 := configfile.ReadSecret(secret, os.ReadFile)
		return a, s, errors.Join(err1, err2)
	}
	if f.CA != "" {
		pem, ok := r.Read(at+"/ca", f.CA)
		roots := x509.NewCertPool()
		if ok && !roots.AppendCertsFromPEM(pem) {
			r.Doc.Fail("config.tls", at+"/ca", "", "%s contains no certificate", filepath.Base(f.CA))
		}
		transport := http.DefaultTransport.(*http.Transport).Clone()
		transport.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
		cfg.Transport = transport
	}
	return backup.NewS3(cfg)
}

// HubRecipients returns the backup recipients of a hub config file, one per line, and whether the
// file asks for unencrypted backups. It reads no other file.
func HubRecipients(path string) (keys []byte, plain bool, err error) {
	var in hubFile
	if _, err := configfile.Open(path, configfile.KindHub, &in); err != nil {
		return nil, false, err
	}
	return []byte(strings.Join(in.Backup.Recipients, "\n")), in.Backup.Plain, nil
}
