// Tells the reader what to do if the verifier or the console cannot start. A page that has started sets `data-ready`.
//
// This script must run where the pages' modules do not: from a file, and in any old browser. So it is a classic script
// in ES5, and has its texts here instead of in the catalogue.

(function () {
  var BROWSERS = "Firefox 115, Chrome 109, Edge 109, Safari 17";
  var TEXTS = {
    file: {
      en: "This page cannot run from a file, and has checked nothing. Open it at the customs service's HTTPS address, or use comity verify.",
      ru: "Эта страница не работает из файла и ничего не проверила. Откройте её по адресу таможенной службы (HTTPS) или используйте comity verify.",
      kk: "Бұл бет файлдан жұмыс істемейді және ештеңе тексерген жоқ. Оны кеден қызметінің HTTPS мекенжайынан ашыңыз немесе comity verify қолданыңыз.",
      zh: "本页面无法从本地文件运行，未作任何核验。请通过海关的 HTTPS 地址打开，或使用 comity verify。",
    },
    browser: {
      en: "This page could not start, and has checked nothing. Reload it. If that does not help, use one of these browsers, or a later version: ",
      ru: "Страница не запустилась и ничего не проверила. Обновите её. Если это не поможет, используйте один из этих браузеров или более новую версию: ",
      kk: "Бет іске қосылмады және ештеңе тексерген жоқ. Оны қайта жүктеңіз. Көмектеспесе, мына браузерлердің бірін немесе жаңарақ нұсқасын қолданыңыз: ",
      zh: "本页面未能启动，未作任何核验。请重新加载。如仍无效，请使用以下浏览器或其更新版本：",
    },
  };
  var root = document.documentElement;

  function refuse() {
    if (root.hasAttribute("data-ready") || root.hasAttribute("data-unsupported")) return;
    root.setAttribute("data-unsupported", "");
    var isFile = location.protocol === "file:";
    var texts = isFile ? TEXTS.file : TEXTS.browser;
    document.body.textContent = "";
    Object.keys(texts).forEach(function (language) {
      var line = document.body.appendChild(document.createElement("p"));
      line.className = "unsupported";
      line.lang = language;
      line.textContent = texts[language] + (isFile ? "" : BROWSERS);
    });
  }

  // A script that fails to load reports an event without a message, at its own element.
  function refuseIfScriptFailed(event) {
    if (event.target === window || event.target.tagName === "SCRIPT") refuse();
  }

  // An older browser might start, and then fail halfway through a check. The first of these came with Chromium 109, the
  // second with Firefox 113 and Safari 16.4.
  var isRecent = "MathMLElement" in window && "CompressionStream" in window;
  if (!isRecent || location.protocol === "file:") refuse();
  window.addEventListener("error", refuseIfScriptFailed, true);
})();
