<?xml version="1.0" encoding="UTF-8"?>
<!-- Model-written example: a receipt of China's single window. -->
<DEC_RESULT>
  <CUS_CIQ_NO>I20260000000004001</CUS_CIQ_NO>
  <ENTRY_ID>940520261000004001</ENTRY_ID>
  <NOTICE_DATE>2026-11-22T11:42:05</NOTICE_DATE>
  <CHANNEL>P</CHANNEL>
  <NOTE>放行</NOTE>
</DEC_RESULT>
