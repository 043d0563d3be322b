// Runs the failover scenario with version 7 of the Node.js driver. It asserts times, so it runs alone.
import { test } from 'node:test';
import { run } from './copy.mjs';

test('acceptance/scenarios/failover.mjs', () => run('acceptance/scenarios/failover.mjs'));
