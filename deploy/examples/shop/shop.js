// The data layer of a small shop. It contains deliberate mistakes; see README.md.

/** @typedef {{ email: string, name: string }} User */
/** @typedef {{ customerId: string, day: string, cents: number, status: 'open' | 'paid' | 'canceled' }} OrderFields */
/** @typedef {import('mongodb').WithId<OrderFields>} Order */

const PAGE_SIZE = 5;

export class Shop {
  /** @param {import('mongodb').MongoClient} client */
  constructor(client) {
    this.client = client;
    /** @type {import('mongodb').Collection<User>} */
    this.users = client.db('shop').collection('users');
    /** @type {import('mongodb').Collection<OrderFields>} */
    this.orders = client.db('shop').collection('orders');
  }

  async createIndexes() {
    await this.users.createIndex({ email: 1 }, { unique: true });
    await this.orders.createIndex({ customerId: 1, day: -1 });
  }

  /**
   * Creates an account, and returns its customer id. Rejects if the email address is already registered.
   * @param {string} email
   * @param {string} name
   */
  async register(email, name) {
    const { insertedId } = await this.users.insertOne({ email, name });
    return insertedId.toString();
  }

  /** @param {string} email */
  findUser(email) {
    return this.users.findOne({ email });
  }

  /**
   * @param {string} customerId
   * @param {string} day in the form 2026-03-14
   * @param {number} cents
   * @returns {Promise<Order>}
   */
  async placeOrder(customerId, day, cents) {
    /** @type {OrderFields} */
    const order = { customerId, day, cents, status: 'open' };
    const { insertedId } = await this.orders.insertOne(order);
    return { ...order, _id: insertedId };
  }

  /** @param {Order} order */
  async payOrder(order) {
    await this.orders.updateOne({ _id: order._id }, { $set: { status: 'paid' } });
  }

  /**
   * Cancels an order and places another one, both or neither.
   * @param {Order} order
   * @param {number} cents
   */
  async replaceOrder({ _id, customerId, day }, cents) {
    await this.client.withSession(session => session.withTransaction(async () => {
      await this.orders.updateOne({ _id, customerId }, { $set: { status: 'canceled' } }, { session });
      await this.orders.insertOne({ customerId, day, cents, status: 'open' });
    }));
  }

  /** @param {string} customerId */
  openOrders(customerId) {
    return this.orders.find({ customerId, status: 'open' }).toArray();
  }

  /**
   * Returns one page of a customer's orders, the newest first.
   * @param {string} customerId
   * @param {number} page starts at 0
   */
  orderHistory(customerId, page) {
    const orders = this.orders.find({ customerId }).sort({ day: -1 });
    return orders.skip(page * PAGE_SIZE).limit(PAGE_SIZE).toArray();
  }

  /**
   * Reduces the price of each open order of a customer.
   * @param {string} customerId
   * @param {number} cents
   */
  async grantDiscount(customerId, cents) {
    const filter = /** @type {const} */ ({ customerId, status: 'open' }), update = { $inc: { cents: -cents } };
    await this.orders.updateMany(filter, update).catch(() => this.orders.updateMany(filter, update));
  }

  /**
   * Gives the orders of a guest to the account that the guest has just created.
   * @param {string} guestId
   * @param {string} customerId
   */
  async claimGuestOrders(guestId, customerId) {
    await this.orders.updateMany({ customerId: guestId }, { $set: { customerId } });
  }

  /**
   * Returns the paid total of all customers for one day, for the nightly statistics.
   * @param {string} day
   * @returns {Promise<number>}
   */
  async revenue(day) {
    const pipeline = [{ $match: { day, status: 'paid' } }, { $group: { _id: null, cents: { $sum: '$cents' } } }];
    const [total] = await this.orders.aggregate(pipeline).toArray();
    return total?.cents ?? 0;
  }
}
