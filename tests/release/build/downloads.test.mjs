// The downloads must verify their files, and must continue to work when Debian moves a release to its archive.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeSystem } from './fake-system.mjs';

/** Returns a system with a pinned library and its patch. `replies` are branches of a shell `case` on the requested URL. */
function systemWithLibrary(replies) {
  const system = new FakeSystem();
  system.write('demo-1/code.c', 'faulty\n');
  system.write('debian/patches/series', '# A comment\nfix');
  system.write('debian/patches/fix', '--- a/code.c\n+++ b/code.c\n@@ -1 +1 @@\n-faulty\n+fixed\n');
  const pin = (version, suffix, folder) => {
    const file = `demo_${version}.${suffix}`;
    system.run('tar', ['-czf', file, folder]);
    return `demo ${version} ${suffix} ${system.run('sha256sum', [file]).stdout.slice(0, 64)} ${file}\n`;
  };
  system.write('deploy/libraries/sources.txt', pin('1', 'orig.tar.gz', 'demo-1') + pin('1-2', 'debian.tar.gz', 'debian'));
  system.stub('curl', `while [ "$1" != --output ]; do shift; done
    output=$2 url=$3
    serve() { cp "\${url##*/}" "$output"; }
    case $url in ${replies} ;; *) echo 'error 404' >&2; exit 22 ;; esac`);
  return system;
}
const fetchSource = system => system.run('deploy/libraries/fetch-source.sh', ['demo', 'cache/demo'], { DEBIAN_MIRROR: 'file:///own/' });

test('a library is downloaded once from the first place that has it, and is patched', () => {
  ['file:///own/pool/main/d/demo/*', '*//deb.*', '*//archive.*', '*//snapshot.*'].forEach((place, failures) => {
    const system = systemWithLibrary(`${place}) serve`);
    for (let call = 0; call < 2; call++) assert.equal(fetchSource(system).status, 0);
    assert.equal(system.read('cache/demo/code.c'), 'fixed\n');
    assert.equal(system.read('cache/demo/packages.txt'), 'demo demo 1-2 LICENSE\n');
    assert.equal(system.calls('curl').length, 2 * (failures + 1));
  });
});

test('a file with a wrong checksum is never used', () => {
  const damaged = 'file:*) serve; echo >>"$output"';
  assert.equal(fetchSource(systemWithLibrary(`${damaged} ;; *//archive.*) serve`)).status, 0);
  const system = systemWithLibrary(damaged), { status, stderr } = fetchSource(system);
  assert.equal(status, 1);
  assert.match(stderr, /wrong SHA-256 sum[^]*error 404[^]*DEBIAN_MIRROR/);
  assert.ok(!system.has('cache/demo'));
});

test("the image uses Debian's archive only for a removed suite", () => {
  const file = 'apt/sources.list.d/debian.sources';
  const sources = 'URIs: http://deb.debian.org/debian\nSuites: old old-updates\n\nURIs: http://deb.debian.org/debian-security\nSuites: old-security\n';
  const removed = suite => `E: The repository 'http://deb.debian.org/${suite} Release' does not have a Release file.`;
  for (const [error, expected] of [
    [removed('debian old'), sources.replace('//deb.', '//archive.')],
    [removed('debian old-updates'), sources.replace(' old-updates', '')],
    [removed('debian-security old-security'), sources.replace('deb.debian.org/debian-', 'archive.debian.org/debian-')],
    ['E: Failed to fetch', sources],
  ]) {
    const system = new FakeSystem();
    system.write(file, sources);
    system.write('apt/apt.conf.d/other', '');
    system.stub('apt-get', `test "$(cat ${file})" != '${sources.trim()}' || { echo "${error}"; exit 100; }`);
    assert.equal(system.run('deploy/image/follow-archive.sh', ['apt']).status, expected === sources ? 1 : 0);
    assert.equal(system.read(file), expected);
  }
});
