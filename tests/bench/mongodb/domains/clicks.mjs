// Web analytics over flat documents of 105 fields and 2 KB, as in ClickBench.
import { Long } from 'mongodb';
import { DAY, LARGE, aggregate, at, day, fields, group, hash, part, pick, range, skewed, text, top, word } from './parts.mjs';

const link = (i, salt) => {
  const page = skewed(i, salt, LARGE / 4);
  return `https://${page % 97 ? 'www.' + word(page % 700) : 'finder'}.example/${word(page)}/${word(page + 1)}?from=${word(page + 2)}`;
};
const numbers = (i, name, n) => fields(n, name, j => (j % 3 ? 0 : hash(i, j) % 50)),
  kinds = range(64, i => [numbers(i, 'browserTrait', 30), numbers(i, 'pageTiming', 34), fields(22, 'campaignTag', () => '')]);
const hit = i => ({
  _id: i,
  visit: new Long(hash(i, 1), hash(i, 2) >>> 2),
  title: text(skewed(i, 3, LARGE / 5), 9),
  time: at(hash(i, 4) % (30 * DAY)),
  date: day(Math.floor((hash(i, 4) % (30 * DAY)) / DAY)),
  site: skewed(i, 5, 300),
  address: hash(skewed(i, 6, LARGE / 5)) >> 1,
  region: skewed(i, 7, 400),
  user: new Long(hash(skewed(i, 6, LARGE / 5), 8), 7000),
  url: link(i, 9),
  referrer: i % 5 ? link(i, 10) : '',
  reload: +(i % 9 === 0),
  ...kinds[i % 64][0],
  width: pick(i, 11, [1280, 1366, 1920, 390]),
  phone: hash(i, 12) % 16 ? '' : 'model' + skewed(i, 13, 40),
  engine: skewed(i, 14, 30),
  phrase: hash(i, 15) % 7 ? '' : text(skewed(i, 16, LARGE / 10), 3),
  advert: hash(i, 17) % 150 ? 0 : 1 + (i % 17),
  ...kinds[i % 64][1],
  ignored: +(i % 20 === 0),
  ...kinds[i % 64][2],
  urlHash: new Long(hash(skewed(i, 9, LARGE / 4), 18), 1),
});
const hits = (...stages) => aggregate('hits', ...stages),
  searched = { $match: { phrase: { $ne: '' } } },
  month = { site: 0, date: { $gte: day(0), $lte: day(30) }, ignored: 0, reload: 0 };

export const clicks = {
  collections: {
    hits: { n: part(2), make: hit, indexes: [{ site: 1, date: 1, user: 1, time: 1 }, { user: 1 }, { region: 1, user: 1 }], key: '_id' },
  },
  requests: {
    'count with an advert': hits({ $match: { advert: { $ne: 0 } } }, { $count: 'n' }),
    'average as a decimal': hits(group(null, { user: { $avg: { $toDecimal: '$user' } } })),
    'distinct users': hits({ $group: { _id: '$user' } }, { $count: 'n' }),
    'users of each region': hits({ $group: { _id: { region: '$region', user: '$user' } } }, group('$_id.region'), ...top('n')),
    'top phrases': hits(searched, group('$phrase'), ...top('n')),
    'top of user, minute and phrase': hits(group({ user: '$user', minute: { $minute: '$time' }, phrase: '$phrase' }), ...top('n')),
    'count by a part of the URL': hits({ $match: { url: /finder/ } }, { $count: 'n' }),
    'hosts by $regexFind': hits(
      { $match: { referrer: { $ne: '' } } },
      { $set: { host: { $regexFind: { input: '$referrer', regex: '^https://(?:www\\.)?([^/]+)/' } } } },
      group({ $first: '$host.captures' }, { length: { $avg: { $strLenBytes: '$referrer' } } }),
      ...top('n', 25),
    ),
    '90 sums': hits(
      { $project: { _id: 0, width: { $toLong: '$width' } } },
      group(
        null,
        fields(90, 'plus', i => ({ $sum: { $add: ['$width', i] } })),
      ),
    ),
    'a group for each document': hits(
      group(
        { $concat: [{ $toString: '$visit' }, '/', { $toString: '$address' }] },
        { visit: { $first: '$visit' }, reloads: { $sum: '$reload' }, width: { $avg: '$width' } },
      ),
      ...top('n'),
    ),
    'top URLs of a site': hits({ $match: { ...month, url: { $ne: '' } } }, group('$url'), ...top('n')),
  },
};
