<?xml version="1.0" encoding="UTF-8"?>
<!-- Model-written example: China's import of Kazakh wheat, as sent. Its receipts are in the folder cn-receipts. -->
<DecMessage xmlns="http://www.chinaport.gov.cn/dec">
  <DecHead>
    <IEFlag>I</IEFlag>
    <CustomMaster>9405</CustomMaster>
    <GrossWet>33066</GrossWet>
    <IEPort>9405</IEPort>
    <NetWt>33000</NetWt>
    <PackNo>660</PackNo>
    <TradeCountry>KAZ</TradeCountry>
    <TradeMode>0110</TradeMode>
    <TradeName>塔城样例面粉有限公司</TradeName>
    <TrafMode>4</TrafMode>
    <TransMode>2</TransMode>
    <WrapType>06</WrapType>
    <TradeCoScc>91654201MA00000017</TradeCoScc>
    <OverseasConsignorEname>ULGI ASTYK LLP</OverseasConsignorEname>
  </DecHead>
  <DecLists>
    <DecList>
      <CodeTS>1001990001</CodeTS>
      <GName>小麦</GName>
      <GNo>1</GNo>
      <OriginCountry>KAZ</OriginCountry>
      <TradeCurr>USD</TradeCurr>
      <DeclTotal>8745</DeclTotal>
      <GQty>33</GQty>
      <FirstQty>33000</FirstQty>
      <GUnit>070</GUnit>
      <FirstUnit>035</FirstUnit>
      <DestinationCountry>CHN</DestinationCountry>
      <CiqCode>101</CiqCode>
    </DecList>
  </DecLists>
  <DecSign>
    <ClientSeqNo>202611170000000017</ClientSeqNo>
  </DecSign>
</DecMessage>
