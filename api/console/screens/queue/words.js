// Texts of the work queue. English, Russian, Kazakh and Chinese, as strict JSON; model-written.
export const WORDS = {
  "queue.title": ["Work queue", "Очередь задач", "Тапсырмалар кезегі", "待办事项"],
  "queue.allow_notifications": ["Turn on notifications", "Включить уведомления", "Хабарландыруларды қосу", "开启通知"],
  "queue.sound_on": ["Sound on", "Звук включён", "Дыбыс қосулы", "提示音已开"],
  "queue.sound_off": ["Sound off", "Звук выключен", "Дыбыс өшірулі", "提示音已关"],
  "queue.empty": ["Your queue is empty", "Задач нет", "Тапсырма жоқ", "暂无待办事项"],
  "queue.empty.about": ["New work appears here automatically, with a sound and a count in the tab's title.", "Новые задачи появятся сами: со звуком и счётчиком в заголовке вкладки.", "Жаңа тапсырмалар дыбыспен және қойынды тақырыбындағы санмен өздігінен шығады.", "新事项会自动显示，并伴有提示音和标签页计数。"],
  "queue.gates": ["Lanes and devices", "Полосы и оборудование", "Жолақтар мен жабдық", "通道与设备"],
  "queue.signed": ["Signed, being sent", "Подписано, отправляется", "Қол қойылды, жіберілуде", "已签署，发送中"],
  "queue.stopped": ["Stopped trucks", "Остановлено машин", "Тоқтаған көліктер", "受阻车辆"],
  "queue.theirs": ["With the other side", "У другой стороны", "Екінші тарапта", "待对方处理"],
  "queue.waiting": ["Waiting", "Ожидает", "Күтуде", "已等待"],
  "queue.what": ["What happened", "Что произошло", "Не болды", "事由"],
  "gate.device.barrier": ["Barrier", "Шлагбаум", "Шлагбаум", "道闸"],
  "gate.device.weighbridge": ["Weighbridge", "Весы", "Таразы", "地磅"],
  "gate.device.broker": ["Message broker", "Брокер сообщений", "Хабар брокері", "消息代理"]
};
