// The voter's side of a roll call (common/repl/consensus/roll_call.h). A real primary almost always learns of a newer term together with a
// wrong answer, which hides that answer from clients. The test therefore takes the place of a member.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { BSON } from 'mongodb';
import { until } from '../../support/wait.mjs';
import { encode } from '../../support/wire.mjs';

const CALL = 101, ANSWER = 102, BODY_OFFSET = 21;

function frameOf(kind, term, round) {
  const frame = Buffer.alloc(21);
  frame.writeUInt32LE(frame.length - 4);
  frame[4] = kind;
  frame.writeBigUInt64BE(BigInt(term), 5);
  frame.writeBigUInt64BE(BigInt(round), 13);
  return frame;
}

/** Replies to each command with `identity`. After _raftStream, passes that command and each frame to `onFrame`. */
function serve(socket, identity, onFrame) {
  let bytes = Buffer.alloc(0), stream;
  const nextLength = () => bytes.length < 4 ? Infinity : bytes.readUInt32LE() + (stream ? 4 : 0);
  socket.unref().on('error', () => {}).on('data', part => {
    bytes = Buffer.concat([bytes, part]);
    while (nextLength() <= bytes.length) {
      const message = bytes.subarray(0, nextLength());
      bytes = bytes.subarray(message.length);
      if (stream) {
        onFrame(stream, message);
        continue;
      }
      const command = BSON.deserialize(message.subarray(BODY_OFFSET), { promoteLongs: false });
      socket.write(encode(identity, { responseTo: message.readInt32LE(4) }));
      if (command._raftStream) stream = command;
    }
  });
}

/** Asserts that a member answers only the roll calls of its own term. Kills another member of the set. */
export async function checkRollCalls(context, { primary, members }) {
  const [voter, replaced] = members.filter(member => member !== primary);
  const identity = { ...await replaced.run({ hello: 1 }), ...await replaced.run({ _isSelf: 1 }) };
  const term = Number((await voter.run({ replSetGetStatus: 1 })).term);
  await replaced.server.stop('SIGKILL');
  let opening, answer;
  const listener = net.createServer(socket => serve(socket, identity, (stream, frame) => {
    if (stream.host !== voter.host) return;
    opening = stream;
    if (frame[4] === ANSWER) answer ??= frame;
  })).listen(replaced.server.port, '127.0.0.1');
  context.after(() => listener.close());
  await until(() => opening);

  const socket = net.connect(voter.server.port, '127.0.0.1').on('error', () => {}).unref();
  socket.write(encode({ ...opening, id: opening.to, to: opening.id, host: replaced.host }));
  await once(socket, 'data');
  // The voter ignores the calls until it has read the reply to its own _raftStream.
  await until(() => {
    socket.write(Buffer.concat([frameOf(CALL, term - 1, 1), frameOf(CALL, term + 1, 2), frameOf(CALL, term, 3)]));
    return answer;
  });
  assert.deepEqual(answer, frameOf(ANSWER, term, 3));
}
