#!/bin/sh
# Creates the users and directories, and restarts running services after an upgrade. It starts and
# enables nothing, because a new installation has no configuration.
set -e

if command -v systemd-sysusers >/dev/null; then
	systemd-sysusers entente.conf
fi
for role in agent hub; do
	user=entente-$role
	if ! getent passwd "$user" >/dev/null; then
		useradd --system --user-group --no-create-home --home-dir "/etc/entente/$role" --shell /usr/sbin/nologin "$user"
	fi
	for parent in /etc/entente /var/lib/entente; do
		[ -d "$parent" ] || install -d -m 755 "$parent"
		[ -d "$parent/$role" ] || install -d -m 700 -o "$user" -g "$user" "$parent/$role"
	done
	# entente agent init and hub init keep the data in "data" beside the configuration.
	link=/etc/entente/$role/data
	[ -e "$link" ] || [ -L "$link" ] || ln -sT "/var/lib/entente/$role" "$link"
done

# A failure must not leave the package half installed. systemctl prints the cause.
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
	systemctl try-restart entente-hub.service entente-agent.service || true
fi
