// Texts of erasure requests. English, Russian, Kazakh and Chinese, as strict JSON; model-written.
export const WORDS = {
  "erasure.decline": ["Refuse the erasure", "Отказать в удалении", "Жоюдан бас тарту", "拒绝删除"],
  "erasure.none": ["No open requests", "Открытых запросов нет", "Ашық сұрау жоқ", "暂无待处理的请求"],
  "erasure.none.about": ["When the other authority asks you to erase files about a person, its request appears here and in the work queue.", "Если другая сторона попросит удалить файлы о человеке, запрос появится здесь и в очереди задач.", "Екінші тарап адам туралы файлдарды жоюды сұраса, сұрау осында және тапсырмалар кезегінде шығады.", "对方海关请求删除涉及个人的文件时，请求将显示在此处和待办事项中。"],
  "erasure.nothing_left": ["Confirm that nothing is left here", "Подтвердить, что файлов не осталось", "Файл қалмағанын растау", "确认本方已无留存"]
};
