"""Sample UN/LOCODE and HS tables, and a declaration to check against them."""

from typing import Any

LOCODES = """\
,"CN",,".CHINA",,,,,,,,
,"CN","BKT","Baketu","Baketu","XJ","--3----B","RL","2407",,"4642N 08248E",
,"CN","LUH","Lü-hua Shan","Lu-hua Shan","ZJ","1-------","RL","0401",,"3049N 12237E",
"=","CN",,"Amoy = Xiamen","Amoy = Xiamen",,,,,,,
"X","CN","YUN","Yuncheng","Yuncheng","SX","--3-----","XX","2307",,,"Use CN YCU"
,"AR","USH","Ushuaia","Ushuaia","V","1--45---","AI","9601",,"5448S 06818W",
"""
GOODS = """\
section,hscode,description,parent,level
II,10,Cereals,TOTAL,2
II,1001,Wheat and meslin,10,4
II,100199,"Wheat and meslin; other than durum wheat, other than seed",1001,6
II,1005,Maize (corn),10,4
II,100590,Maize (corn); other than seed,1005,6
II,1005900001,Maize for sowing trials,100590,10
TOTAL,TOTAL,Total of all HS2022 commodities,TOTAL,5
"""


def lodged(*codes: str) -> dict[str, Any]:
    return {"content": {"goods": [{"hs": code} for code in codes]}}
