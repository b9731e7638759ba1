-- WorkerKeysSql.READ
select durable.live_worker.display_name, durable.live_worker.digest_key_id, durable.live_worker.key_id, durable.live_worker.decryption_key_ids
from durable.live_worker
order by durable.live_worker.display_name;
