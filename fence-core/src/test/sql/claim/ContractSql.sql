-- ContractSql.READ
select
  durable.contract.contract_key,
  durable.contract.name,
  durable.contract.version,
  durable.contract.payload_format,
  durable.contract.result_format,
  durable.contract.lease_duration
from durable.contract
where durable.contract.contract_key = any (
  cast(
    :contract_keys
    as bigint[]
  )
);
