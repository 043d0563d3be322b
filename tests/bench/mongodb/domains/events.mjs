// Nested events of a social network with one wide index, as in JSONBench.
import { Long } from 'mongodb';
import { LARGE, aggregate, at, byId, group, pick, skewed, text, top, word } from './parts.mjs';

const event = i => {
  const type = pick(i, 1, ['like', 'like', 'like', 'like', 'follow', 'follow', 'follow', 'post', 'repost', 'block']),
    id = n => word(n) + word(n + 1) + word(n + 2) + word(n + 3),
    author = n => 'user:' + id(skewed(n, 2, LARGE / 4));
  return {
    _id: i,
    author: author(i),
    micros: Long.fromNumber(1.7e15 + i * 400003),
    kind: i % 200 ? 'change' : 'account',
    ...(i % 200 && {
      change: {
        revision: word(i) + word(i + 5),
        action: i % 25 ? 'create' : 'delete',
        type: 'social.feed.' + type,
        key: word(i + 9),
        record: {
          created: at(i * 400).toISOString(),
          ...(type === 'post'
            ? { languages: ['en'], text: text(i, 18) }
            : { subject: { digest: id(i) + id(i + 4), uri: `feed://${author(i + 1)}/social.feed.post/${word(i)}` } }),
        },
        digest: id(i + 8) + id(i + 12),
      },
    }),
  };
};
const onEvents = (...stages) => aggregate('events', ...stages),
  created = more => ({ $match: { kind: 'change', 'change.action': 'create', ...more } }),
  date = { $toDate: { $divide: ['$micros', 1000] } };

export const events = {
  collections: { events: { n: LARGE, make: event, indexes: [{ kind: 1, 'change.action': 1, 'change.type': 1, author: 1, micros: 1 }], key: '_id' } },
  requests: {
    'count of each type': onEvents(group('$change.type'), ...top('n')),
    'authors of each type': onEvents(
      created(),
      group('$change.type', { authors: { $addToSet: '$author' } }),
      { $set: { authors: { $size: '$authors' } } },
      ...top('n'),
    ),
    'types by hour': onEvents(
      created({ 'change.type': { $in: ['post', 'repost', 'like'].map(t => 'social.feed.' + t) } }),
      { $project: { type: '$change.type', hour: { $hour: date } } },
      group({ hour: '$hour', type: '$type' }),
      byId,
    ),
  },
};
