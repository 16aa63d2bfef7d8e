# Takes one truck with 33 t of wheat to the border of a practice network, for docs/guides/exceptions.md.
comity import examples/wheat-r055.xml --ucr WHEAT-7 --carrier kz/zhetysu-trans --out lodged-wheat-7 \
  --submit -c kz-declarant
comity declaration register WHEAT-7 -c kz-officer
comity declaration accept WHEAT-7 --number 51804/161126/9000777 -c kz-officer
comity declaration release WHEAT-7 -c kz-officer
comity declaration recognise WHEAT-7 --number 940520261009000777 --reason-code checked \
  --legal-basis "Bakhty - Baketu pilot,4,2026-01-01" -c cn-officer

MRN=26KZ000009000777J5
comity movement plan $MRN --declaration WHEAT-7 --vehicle KZ/777ABC18 --manned --receiver cn/baketu-logistics -c kz-officer
comity movement load $MRN --container CSQU3054383 --mass 52066kg --tare 19000kg -c kz-gate
comity movement seal $MRN --seal HS9000777,H,container=CSQU3054383 --photo examples/seal.jpg -c kz-gate
comity movement start $MRN -c kz-officer
comity movement reach-border $MRN -c kz-gate
