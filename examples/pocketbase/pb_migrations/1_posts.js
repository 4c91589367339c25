// Everybody may read and add posts.
migrate((app) => {
  const fields = [{ name: "text", type: "text", required: true }];
  app.save(new Collection({ name: "posts", type: "base", fields, listRule: "", viewRule: "", createRule: "" }));
});
