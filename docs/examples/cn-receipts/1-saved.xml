<?xml version="1.0" encoding="UTF-8"?>
<!-- Model-written example. -->
<DecImportResponse xmlns="http://www.chinaport.gov.cn/dec">
  <ResponseCode>0</ResponseCode>
  <ErrorMessage>暂存成功</ErrorMessage>
  <ClientSeqNo>202611170000000017</ClientSeqNo>
  <SeqNo>I20260000000000017</SeqNo>
</DecImportResponse>
