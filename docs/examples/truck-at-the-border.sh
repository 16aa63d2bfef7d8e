# Takes one truck with 33 t of wheat to the border of a practice network, for docs/guides/exceptions.md.
comity import examples/wheat-r055.xml --ucr WHEAT-7 --carrier kz/zhetysu-trans --out lodged-wheat-7 \
  --submit $GATEWAY --policy $TRUST --as kz/abai-agro --key $PEOPLE/kz_abai-agro.key
comity declaration register WHEAT-7 $KZ_OFFICER
comity declaration accept WHEAT-7 --number 51804/161126/9000777 $KZ_OFFICER
comity declaration release WHEAT-7 $KZ_OFFICER
comity declaration recognise WHEAT-7 --number 940520261009000777 --reason-code checked \
  --legal-basis "Bakhty - Baketu pilot,4,2026-01-01" $CN_OFFICER

MRN=26KZ000009000777J5
comity movement plan $MRN --declaration WHEAT-7 --vehicle KZ/777ABC18 --manned --container CSQU3054383 \
  --carrier kz/zhetysu-trans --receiver cn/baketu-logistics \
  --corridor-m 150 --limit-to-border 90min --limit-to-destination 90min $KZ_OFFICER
comity movement load $MRN --container CSQU3054383 --mass-kg 52066 --tare-kg 19000 $KZ_GATE
comity movement seal $MRN --seal HS9000777,H,container=CSQU3054383 --photo examples/seal.jpg $KZ_GATE
comity movement start $MRN $KZ_OFFICER
comity movement reach-border $MRN $KZ_GATE
