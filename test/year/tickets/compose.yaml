# The shop has services named web and orders too.
services:
  web:
    image: python:3.11
    command: python3 /app/app.py
    ports: ["80:8000"]
    volumes: ["./web:/app:ro"]
    environment:
      PYTHONPATH: /app/vendor
      DB_HOST: orders
      DB_PASSWORD: old-password
    depends_on: [orders]
  orders:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD: old-password
    volumes: ["orders:/var/lib/postgresql/data"]
  scans:
    image: redis:7
    command: redis-server --appendonly yes --appendfsync always --requirepass old-redis-password
    ports: ["6379:6379"]
    volumes: ["scans:/data"]
volumes:
  orders:
  scans:
