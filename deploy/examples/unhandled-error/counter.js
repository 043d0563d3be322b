// Counts the views of pages. A request should not wait for its statistics, so the write runs in the background.
async function countView(db, page) {
  await db.collection('views').updateOne({ _id: page }, { $inc: { count: 1 } }, { upsert: true });
}

export function showPage(db, page) {
  countView(db, page);
  return `<h1>${page}</h1>`;
}
