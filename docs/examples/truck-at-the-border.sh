# Takes one truck with 30 t of wheat to the border of a practice network. docs/guides/exceptions.md defines `say`, and continues.
UCR=KZ26-GUIDE-1
MRN=26KZ000009000777J5
PHOTO='{"hex":"'$(echo "in place of a photograph" | sha256sum | cut -c 1-64)'"}'

say kz/abai-agro declaration.lodge $UCR '{"home": "kz-kgd", "partner": "cn-gacc", "content": {
  "consignor": "Abai Agro", "consignee": "Tacheng Flour Mill", "origin": "KZ", "destination": "CN", "containers": [],
  "gross_mass_g": 30000000, "goods": [{"hs": "100199", "description": "wheat"}]}}'
say kz-kgd/system declaration.register $UCR '{}'
say kz-kgd/system declaration.accept $UCR '{"number": "57301/161126/9000777"}'
say kz-kgd/system declaration.release $UCR '{"version": 1}'
say cn-gacc/officer declaration.recognise $UCR '{"version": 1, "number": "940520261009000777", "reason": "checked",
  "legal_basis": {"agreement": "Smart Customs at Bakhty - Baketu (demonstration)", "article": "4", "effective": "2025-07-01"}}'

say kz-kgd/system escort.plan $MRN '{"declarations": ["'$UCR'"], "vehicle": "KZ/777ABC18", "manned": true, "containers": [],
  "carrier": "kz/zhetysu-trans", "receiver": "cn/baketu-logistics", "exit_post": "KZ/BAKHTY@46672000,82735000", "entry_post": "CNBKT",
  "route": ["KZ/BAKHTY@46672000,82735000", "CNBKT"], "corridor_m": 500, "limit_to_border_s": 86400, "limit_to_destination_s": 86400}'
say kz/bakhty/gate-1 escort.load $MRN '{"containers": [], "mass_g": 45000000, "tare_g": 15000000}'
say kz/bakhty/gate-1 escort.seal $MRN '{"seals": [{"id": "HS9000777", "class": "H"}], "photo_sha256": '$PHOTO'}'
say kz-kgd/system escort.start $MRN '{}'
say kz/bakhty/gate-1 escort.reach_border $MRN '{}'
