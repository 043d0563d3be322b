// Derives the stories of a recorded history, and checks their pictures without a browser.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import zlib from 'node:zlib';
import { layOut } from '../../../../common/tools/live_view/page/set_layout.js';
import { tabulate } from '../../../../common/tools/live_view/page/set_logs.js';
import { Archive } from '../../../../common/tools/live_view/page/set_records.js';
import { storiesOf } from '../../../../common/tools/live_view/page/set_story.js';
import { bin } from '../../../support/environment.mjs';

export const FRAMES = [{ width: 1025, height: 400, narrow: false }, { width: 390, height: 0, narrow: true }];

/** Approximates DejaVu Sans, which is one of the widest fonts that browsers use for the page. */
export const measure = (text, bold = false, size = 12) =>
  [...text].reduce((sum, c) => sum + (/[ ,.:iljtfr-]/.test(c) ? 0.35 : /[mwMW]/.test(c) ? 0.92 : 0.63), 0) * size * (bold ? 1.13 : 1);

/** Simulates the seeds, and returns a new folder with their histories. */
export function simulate(seeds) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'histories-'));
  const words = ['--seeds', seeds, '--jobs', `${os.availableParallelism()}`, '--histories', '--folder', folder];
  assert.equal(spawnSync(`${bin}/simulator/simulate-cluster`, words, { stdio: 'inherit' }).status, 0, 'The simulation has failed.');
  return folder;
}

export const historiesIn = folder => fs.readdirSync(folder, { recursive: true }).filter(name => /history-.*\.json(\.gz)?$/.test(name)).sort().map(name => path.join(folder, name));

/** Reads a JSON array of the page's events. */
export function readHistory(file) {
  const bytes = fs.readFileSync(file);
  return JSON.parse(String(file).endsWith('.gz') ? zlib.gunzipSync(bytes) : bytes);
}

/** Returns the stories of all sets. Each also has its `set`, its wall time `at`, and the `origin` of its other times. */
export function storiesIn(events) {
  const archive = new Archive();
  for (const e of events) archive.add(e);
  return [...archive.sets.values()].flatMap(recording => storiesOf(recording).map(story => ({ ...story, set: recording.set, origin: archive.origin, at: archive.origin + story.t })));
}

/** Returns all sentences of a story. */
export const textOf = story => [story.headline, ...story.steps.flatMap(step => [step.says, step.note ?? []]), ...story.results].flat().join('\n');

const overlap = (a, b) => Math.min(a.x + a.w, b.x + b.w) - Math.max(a.x, b.x) > 0.5 && Math.min(a.y + a.h, b.y + b.h) - Math.max(a.y, b.y) > 0.5;
const boxOf = ({ x1, y1, x2, y2 }) => ({ x: x1, w: x2 - x1, y: Math.min(y1, y2), h: Math.abs(y2 - y1) });

/** Returns the faults of a laid-out picture, as sentences. */
export function pictureProblems({ labels, strokes, strips, width, height }) {
  const problems = [], name = label => `"${label.lines.join(' ')}"`;
  for (const [i, label] of labels.entries()) {
    if (!(label.x >= 0 && label.y >= 0 && label.x + label.w <= width && label.y + label.h <= height)) problems.push(`${name(label)} leaves the picture`);
    for (const other of labels.slice(i + 1)) if (overlap(label, other)) problems.push(`${name(label)} overlaps ${name(other)}`);
    if (!label.backing && strokes.some(stroke => overlap(label, boxOf(stroke)))) problems.push(`an arrow crosses ${name(label)}`);
  }
  for (const { x1, y1, x2, y2, mark } of strokes) {
    const requests = strokes.filter(stroke => stroke.mark === mark.answers);
    if (!(x2 > x1 && Math.abs(y2 - y1) > 8)) problems.push(`the arrow "${mark.labels[0]}" does not lead forward to another lane`);
    if (requests.some(request => request.x2 > x1)) problems.push(`the reply "${mark.labels[0]}" precedes its request`);
  }
  if (strips.some(strip => !(strip.w > 0))) problems.push('a band has no width');
  return problems;
}

/** Returns the faults of a story's sentences, logs and pictures, in every step and at both widths. */
export function storyProblems(story) {
  const tables = story.steps.flatMap(step => (step.logs ? [4, 7].map(columns => tabulate(step.logs, columns)) : []));
  const texts = [textOf(story), story.mark, ...story.marks.flatMap(mark => mark.labels), ...story.steps.flatMap(step => [step.time ?? '', step.after ?? '']),
    ...tables.flatMap(table => [...table.heads, ...table.rows.flatMap(row => row.cells.map(cell => cell.text))])];
  const problems = texts.join('\n').split('\n').filter(text => /undefined|NaN|Infinity|∞|null|(^| )-\d|^ | {2}| [.,]/.test(text)).map(text => `the text "${text}" is broken`);
  for (const frame of FRAMES)
    for (const step of story.steps.keys()) problems.push(...pictureProblems(layOut(story, step, frame, measure)).map(text => `step ${step + 1} at ${frame.width} px: ${text}`));
  return problems.map(text => `${story.set}, ${story.id}: ${text}`);
}
