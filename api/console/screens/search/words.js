// Texts of the search. English, Russian, Kazakh and Chinese, as strict JSON; model-written.
export const WORDS = {
  "search.results": ["Search: {text}", "Поиск: {text}", "Іздеу: {text}", "搜索：{text}"],
  "search.advice": ["Try a part of the plate, seal, container or number, such as its last digits.", "Попробуйте часть госномера, пломбы, контейнера или номера, например последние цифры.", "Көлік нөмірінің, пломбаның не контейнердің бір бөлігін, мысалы соңғы цифрларын теріп көріңіз.", "请尝试输入车牌、关锁、集装箱号或单号的一部分，例如末几位数字。"],
  "search.matched": ["Found by", "Найдено по", "Табылған белгі", "匹配项"],
  "search.type.escort": ["Movement", "Перевозка", "Тасымалдау", "跨境运输"],
  "search.type.declaration": ["Declaration", "Декларация", "Декларация", "报关单"],
  "search.type.registry": ["Participant", "Участник", "Қатысушы", "参与方"],
  "search.type.governance": ["Proposal", "Предложение", "Ұсыныс", "提案"],
  "search.type.trip": ["Trip request", "Заявка на рейс", "Рейске өтінім", "运输申请"]
};
