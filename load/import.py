#!/usr/bin/env python3
"""Writes an archive as Consul does, restores it into a server of its own, and prints the time. The goal: 1,000,000 keys within 10 s.

    load/import.py BINARY [KEYS]
"""
import hashlib, io, json, random, struct, subprocess, sys, tarfile, tempfile, time, urllib.request

binary, keys = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 1_000_000
address = f'127.{random.randrange(1, 250)}.{random.randrange(250)}.9'


def key(number):
    return b'app/%04d/key-%08d' % (number // 10_000, number)


def value(number):
    return hashlib.sha512(key(number)).hexdigest()[:100].encode()


def write_archive(path):
    state = io.BytesIO()
    state.write(b'\x81\xa9LastIndex' + struct.pack('>BI', 0xce, keys))
    for number in range(keys):
        index = struct.pack('>BI', 0xce, number + 1)
        state.write(b'\x02\x87\xabCreateIndex%b\xa5Flags\0\xa3Key\xb5%b\xa9LockIndex\0\xabModifyIndex%b\xa7Session\xa0\xa5Value\xda\0\x64%b' % (index, key(number), index, value(number)))
    files = {'meta.json': json.dumps({'Version': 1, 'ID': f'2-{keys}-0', 'Index': keys, 'Term': 2, 'Size': state.tell()}).encode(), 'state.bin': state.getvalue()}
    files['SHA256SUMS'] = ''.join(f'{hashlib.sha256(content).hexdigest()}  {name}\n' for name, content in files.items()).encode()
    with tarfile.open(path, 'w:gz', compresslevel=1) as tar:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))


with tempfile.TemporaryDirectory(dir='/var/tmp') as folder:
    server = subprocess.Popen([binary, 'agent', '-server', '-bootstrap-expect=1', f'-data-dir={folder}/data', f'-bind={address}', f'-client={address}'], stdout=subprocess.DEVNULL)
    try:
        write_archive(f'{folder}/consul.snap')
        while subprocess.run([binary, 'kv', 'put', f'-http-addr={address}:8500', 'ready'], capture_output=True).returncode:
            assert server.poll() is None, 'the server has ended'
        began = time.monotonic()
        subprocess.run([binary, 'snapshot', 'restore', f'-http-addr={address}:8500', f'{folder}/consul.snap'], check=True, stdout=subprocess.DEVNULL)
        seconds = time.monotonic() - began
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for number in [0, keys - 1, *random.choices(range(keys), k=100)]:
            assert direct.open(f'http://{address}:8500/v1/kv/{key(number).decode()}?raw').read() == value(number)
        peak = next(int(line.split()[1]) for line in open(f'/proc/{server.pid}/status') if line.startswith('VmHWM'))
        print(f'{keys:,} keys with values of 100 bytes imported in {seconds:.1f} s; the server had at most {peak // 1024} MB resident')
    finally:
        server.kill()
        server.wait()
