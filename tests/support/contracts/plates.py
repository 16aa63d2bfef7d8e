"""Plates that commands and the console must read alike."""

SPELLINGS = {
    "新G·12345": "CN/新G12345",
    " 新ｇ １２３４挂": "CN/新G1234挂",
    "cn 新G-12345": "CN/新G12345",
    "KZ 640 TAR 18": "KZ/640TAR18",
    "640 тас 18\u200b": "KZ/640TAC18",
    "uz / 01.123-abc": "UZ/01123ABC",
    "RU АВ 1234 56": "RU/AB123456",
    "MN/1234 уба": "MN/1234YБA",
    "bkt\u20130003": "fleet/BKT-0003",
    "Fleet/7-a": "fleet/7-A",
}
DOUBTS = {
    ("CN/新G12345", "vehicle"): None,
    ("CN/新G12345D", "vehicle"): None,
    ("CN/新G1234挂", "trailer"): None,
    ("CN/新G1234挂", ""): None,
    ("KZ/12KLM16", "trailer"): None,
    ("KZ/新G11111", "vehicle"): "plate.not_of_country",
    ("CN/G11111", "vehicle"): "plate.not_chinese",
    ("CN/新G7O222", "vehicle"): "plate.not_chinese",
    ("CN/新G1234", "trailer"): "plate.not_chinese",
    ("CN/新G12345", "trailer"): "plate.not_of_trailer",
    ("CN/新G1234挂", "vehicle"): "plate.of_trailer",
}
