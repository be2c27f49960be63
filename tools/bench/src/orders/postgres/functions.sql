-- The five transactions in PL/pgSQL. All of them lock rows in a compatible order, so none deadlocks, and
-- under read committed none is repeated. Each reads a row by the statement that changes it, where it can.

create function customer_of(w integer, d integer, id integer, last_name text) returns integer as $$
declare
  namesakes integer[];
begin
  if last_name is null then return id; end if;
  namesakes := array(
    select c_id from customer where (c_w_id, c_d_id, c_last) = (w, d, last_name) order by c_first);
  return namesakes[(cardinality(namesakes) + 1) / 2];
end $$ language plpgsql stable;

-- Only a procedure can roll back without an error, and an error would end the client of pgbench. The arrays
-- may be longer than line_count, because a prepared statement has a fixed number of parameters.
create procedure new_order(
  w integer, d integer, buyer integer,
  line_count integer, items integer[], suppliers integer[], quantities integer[],
  out order_id integer, out last_name text, out credit text, out total bigint, out confirmed text[]
) as $$
declare
  warehouse_tax integer;
  district_tax integer;
  discount integer;
  line integer;
  product record;
  supply record;
  amounts bigint[];
  infos text[];
  cents bigint := 0;
begin
  select w_tax, c_discount, c_last, c_credit into warehouse_tax, discount, last_name, credit
    from warehouse join customer on c_w_id = w_id where (w_id, c_d_id, c_id) = (w, d, buyer);
  update district set d_next_o_id = d_next_o_id + 1 where (d_w_id, d_id) = (w, d)
    returning d_tax, d_next_o_id - 1 into district_tax, order_id;
  insert into orders values
    (w, d, order_id, buyer, localtimestamp, null, line_count, (w = all (suppliers[1:line_count]))::integer);
  insert into new_order values (w, d, order_id);
  for line in select n from generate_series(1, line_count) n order by items[n], suppliers[n] loop
    select i_price, i_name, i_data into product from item where i_id = items[line];
    if not found then
      rollback;
      return;
    end if;
    update stock set
        s_quantity = s_quantity - quantities[line] + 91 * (s_quantity - quantities[line] < 10)::integer,
        s_ytd = s_ytd + quantities[line],
        s_order_cnt = s_order_cnt + 1,
        s_remote_cnt = s_remote_cnt + (s_w_id <> w)::integer
      where (s_w_id, s_i_id) = (suppliers[line], items[line])
      returning s_quantity, s_data,
        case d
          when 1 then s_dist_01 when 2 then s_dist_02 when 3 then s_dist_03 when 4 then s_dist_04
          when 5 then s_dist_05 when 6 then s_dist_06 when 7 then s_dist_07 when 8 then s_dist_08
          when 9 then s_dist_09 when 10 then s_dist_10
        end as info
      into supply;
    amounts[line] := quantities[line] * product.i_price;
    infos[line] := supply.info;
    cents := cents + amounts[line];
    confirmed[line] := concat_ws(',', product.i_name, supply.s_quantity,
      case when product.i_data like '%ORIGINAL%' and supply.s_data like '%ORIGINAL%' then 'B' else 'G' end,
      product.i_price, amounts[line]);
  end loop;
  insert into order_line
    select w, d, order_id, n, items[n], suppliers[n], null, quantities[n], amounts[n], infos[n]
    from generate_series(1, line_count) n;
  total := round(cents * (1 - discount / 1e4::float8) * (1 + (warehouse_tax + district_tax) / 1e4::float8));
end $$ language plpgsql;

-- Every payment of a warehouse changes its row, so that lock is taken last and held most briefly.
create function payment(
  w integer, d integer, payer_w integer, payer_d integer, id integer, last_name text, amount integer
) returns record as $$
declare
  payer_id integer := customer_of(payer_w, payer_d, id, last_name);
  payer record;
  paid_district record;
  paid_warehouse record;
begin
  update customer set
      c_balance = c_balance - amount,
      c_ytd_payment = c_ytd_payment + amount,
      c_payment_cnt = c_payment_cnt + 1,
      c_data = case c_credit
        when 'BC' then left(concat_ws(' ', c_id, c_d_id, c_w_id, d, w, amount, c_data), 500) else c_data end
    where (c_w_id, c_d_id, c_id) = (payer_w, payer_d, payer_id)
    returning c_id, c_first, c_middle, c_last, c_street_1, c_street_2, c_city, c_state, c_zip, c_phone,
      c_since, c_credit, c_credit_lim, c_discount, c_balance, c_payment_cnt,
      case c_credit when 'BC' then left(c_data, 200) end
    into payer;
  update district set d_ytd = d_ytd + amount where (d_w_id, d_id) = (w, d)
    returning d_name, d_street_1, d_street_2, d_city, d_state, d_zip into paid_district;
  update warehouse set w_ytd = w_ytd + amount where w_id = w
    returning w_name, w_street_1, w_street_2, w_city, w_state, w_zip into paid_warehouse;
  insert into history values (payer_w, payer_d, payer_id, payer.c_payment_cnt, w, d, localtimestamp, amount,
    paid_warehouse.w_name || '    ' || paid_district.d_name);
  return (paid_warehouse, paid_district, payer);
end $$ language plpgsql;

create function order_status(w integer, d integer, id integer, last_name text) returns record as $$
declare
  buyer_id integer := customer_of(w, d, id, last_name);
  buyer record;
  last_order record;
begin
  select c_id, c_first, c_middle, c_last, c_balance into buyer
    from customer where (c_w_id, c_d_id, c_id) = (w, d, buyer_id);
  select o_id, o_entry_d, o_carrier_id into last_order
    from orders where (o_w_id, o_d_id, o_c_id) = (w, d, buyer_id) order by o_id desc limit 1;
  return (buyer, last_order, array(
    select (ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d)
    from order_line where (ol_w_id, ol_d_id, ol_o_id) = (w, d, last_order.o_id)));
end $$ language plpgsql stable;

create function delivery(w integer, carrier integer) returns integer[] as $$
declare
  oldest integer;
  buyer integer;
  cents bigint;
  order_ids integer[];
begin
  for d in 1..10 loop
    -- With the lock, a delivery that had to wait for another one takes the next order.
    select no_o_id into oldest from new_order where (no_w_id, no_d_id) = (w, d)
      order by no_o_id limit 1 for update;
    order_ids[d] := oldest;
    continue when oldest is null;
    delete from new_order where (no_w_id, no_d_id, no_o_id) = (w, d, oldest);
    update orders set o_carrier_id = carrier where (o_w_id, o_d_id, o_id) = (w, d, oldest)
      returning o_c_id into buyer;
    with delivered as (
      update order_line set ol_delivery_d = localtimestamp where (ol_w_id, ol_d_id, ol_o_id) = (w, d, oldest)
      returning ol_amount
    ) select sum(ol_amount) into cents from delivered;
    update customer set c_balance = c_balance + cents, c_delivery_cnt = c_delivery_cnt + 1
      where (c_w_id, c_d_id, c_id) = (w, d, buyer);
  end loop;
  return order_ids;
end $$ language plpgsql;

-- Separate statements leave the planner no join, for which it might scan the stock.
create function stock_level(w integer, d integer, threshold integer) returns bigint as $$
declare
  next_order integer;
  recent_items integer[];
begin
  select d_next_o_id into next_order from district where (d_w_id, d_id) = (w, d);
  recent_items := array(
    select ol_i_id from order_line
    where (ol_w_id, ol_d_id) = (w, d) and ol_o_id between next_order - 20 and next_order - 1);
  return (
    select count(*) from stock where s_w_id = w and s_i_id = any (recent_items) and s_quantity < threshold);
end $$ language plpgsql stable;
