// The editor can run any code, so it needs a login.
module.exports = {
  uiHost: process.env.HOST,
  uiPort: process.env.PORT,
  flowFile: "flows.json",
  adminAuth: {
    type: "credentials",
    users: [{ username: "admin", password: process.env.ADMIN_PASSWORD_HASH, permissions: "*" }],
  },
};
