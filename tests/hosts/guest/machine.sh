# Boots the guest in the current directory, and cuts its power. It needs no KVM. The guest reaches no network, and only its SSH port is
# forwarded, from loopback.

ssh_port=22022
export RSYNC_RSH="ssh -F ssh_config"

in_guest() { $RSYNC_RSH guest "$@"; }

fail() {
    echo "$*" >&2
    exit 1
}

# Repeats a command until it succeeds, and prints its last output.
eventually() {
    local end=$((SECONDS + 300)) output

    until output=$("$@" 2>&1); do
        if ((SECONDS > end)); then fail "This never succeeds: $*"$'\n'"$output"; fi
        sleep 2
    done
    echo "$output"
}

create_machine() {
    rm -f root.img data.img
    mkfs.ext4 -q -E lazy_itable_init=0 -d root root.img 4G
    truncate --size 1G data.img

    cat >ssh_config <<END
HostName 127.0.0.1
Port $ssh_port
User root
IdentityFile key
IdentitiesOnly yes
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
LogLevel ERROR
KexAlgorithms curve25519-sha256
ConnectTimeout 20
END
}

# With `-icount`, the guest's clock slows down with the guest, so a busy machine causes no timeouts there.
boot() {
    qemu-system-x86_64 -accel tcg -icount shift=0,sleep=on -cpu qemu64,+rdrand -m 1536 -nodefaults -display none -serial file:console \
        -kernel vmlinuz -append 'root=/dev/nvme0n1 rootwait ro console=ttyS0 quiet apparmor=0 mitigations=off net.ifnames=0 no_timer_check norandmaps cryptomgr.notests' \
        -drive file=root.img,format=raw,if=none,id=root,cache=unsafe -device nvme,drive=root,serial=root \
        -drive file=data.img,format=raw,if=virtio,cache=unsafe \
        -netdev "user,id=net,restrict=on,ipv6=off,hostfwd=tcp:127.0.0.1:$ssh_port-:22" -device virtio-net-pci,netdev=net,romfile= &
    qemu=$!

    eventually in_guest true
}

# It loses the guest's page cache and its uncommitted journals. It tears no sector, and loses no cache of a drive.
cut_power() {
    kill -KILL "$qemu"
    wait "$qemu" 2>/dev/null || true
}
