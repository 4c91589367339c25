title: Guest book
databases:
  guestbook:
    queries:
      sign:
        sql: INSERT INTO entries (message) VALUES (:message)
        write: true
