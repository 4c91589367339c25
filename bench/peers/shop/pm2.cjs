/** pm2's daemon in the foreground, so that it ends with the benchmark. Unlike `pm2-runtime`, it writes logs only to files. */
const pm2 = require("pm2");

function check(error) {
  if (error) throw error;
}

pm2.connect(true, (error) => {
  check(error);
  pm2.start(process.argv[2], check);
});
