import { Session } from "node:inspector/promises";
const s = new Session(); s.connect();
await s.post("Profiler.enable"); await s.post("Profiler.startPreciseCoverage",{callCount:true,detailed:false});
const { Khonsu, rowType } = await import("@khonsu/core");
const { Int32, Float64, Utf8 } = await import("apache-arrow");
const Order = rowType({id:new Int32(), total:new Float64(), name:new Utf8()},{key:"id", indexes:{byName:{on:["name"]}}} as any);
const db = await Khonsu.open();
await db.transact(tx=>{ const t=tx.table("orders",Order); for(let i=0;i<100;i++) t.insert({id:i,total:i,name:"n"+i} as any)});
const go=(i)=>db.transact(tx=>tx.table("orders",Order).update(7,{total:990+i}));
for(let i=0;i<5;i++) await go(i);
await s.post("Profiler.takePreciseCoverage");
await go(9);
const {result}=await s.post("Profiler.takePreciseCoverage");
let n=0;
for(const f of result.sort((a,b)=>a.url.localeCompare(b.url))){ if(!f.url.includes("/packages/"))continue; const fs=f.functions.filter(x=>x.ranges[0].count>0); if(!fs.length)continue; n++; console.log(f.url.split("/src/")[1], fs.map(x=>x.functionName||"λ").join(" "))}
console.log(n);
