// Compares the output of `shardlet chunks` with config.chunks and with the contents of the SQLite files.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { BSON } from 'mongodb';
import { expectExit } from '../../support/program.mjs';
import { untilNoError } from '../../support/wait.mjs';

export function readFile(path) {
  const rows = execFileSync('sqlite3', ['-readonly', path, 'SELECT hex(doc) FROM documents'], { encoding: 'utf8', stdio: 'pipe' });
  return rows.split('\n').filter(Boolean).map(hex => BSON.deserialize(Buffer.from(hex, 'hex')));
}

/** `selection` has the options that select the cluster. */
export function chunksOf(selection, env) {
  const text = (...words) => expectExit(0, ['chunks', ...words, ...selection], env);
  const all = async (...words) => JSON.parse(await text(...words, '--json')).collections;
  return { text, all, one: async (...words) => (await all(...words))[0] };
}

const valueOf = bound => {
  const [value] = Object.values(bound);
  return value.$minKey ? -Infinity : value.$maxKey ? Infinity : value;
};

/** Describes ranges as "min max shard documents". */
export const outline = ranges => ranges.map(({ min, max, shard, documents }) => `${valueOf(min)} ${valueOf(max)} ${shard} ${documents}`);
export const fileNames = range => range.files.map(file => file.name);

/**
 * Checks that the listed files contain the listed number of documents in each range, and no others. `keyOf` returns the numeric shard key of
 * a document. A file shows a write only after its next commit, so the check is repeated.
 */
export const compareWithFiles = (listing, keyOf = doc => doc.k) => untilNoError(async () => {
  const unlisted = new Map();
  for (const range of [...listing.chunks, ...listing.incoming, ...listing.orphans]) {
    const { directory } = listing.shards.find(shard => shard.name === range.shard);
    assert.equal(range.documents, range.files.reduce((sum, file) => sum + file.documents, 0));
    for (const { name, documents } of range.files) {
      const path = `${directory}/${name}`, keys = unlisted.get(path) ?? readFile(path).map(keyOf);
      unlisted.set(path, keys.filter(key => key < valueOf(range.min) || key >= valueOf(range.max)));
      assert.equal(keys.length - unlisted.get(path).length, documents, `${outline([range])} in ${path}`);
    }
  }
  assert.deepEqual([...unlisted.values()].flat(), []);
  return true;
});

export async function compareWithCatalog(client, listing) {
  const config = client.db('config'), { uuid } = await config.collection('collections').findOne({ _id: listing.ns });
  const chunks = await config.collection('chunks').find({ uuid }).sort({ min: 1 }).toArray();
  assert.deepEqual(listing.chunks.map(({ shard, version }) => [shard, version]), chunks.map(({ shard, lastmod }) => [shard, `${lastmod.t}|${lastmod.i}`]));
}
