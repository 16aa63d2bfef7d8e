<?xml version="1.0" encoding="UTF-8"?>
<!-- Model-written example: China's import of Kazakh wheat, as sent. Its receipts are in the folder cn-receipts. -->
<DecMessage xmlns="http://www.chinaport.gov.cn/dec">
  <DecHead>
    <IEFlag>I</IEFlag>
    <CustomMaster>9405</CustomMaster>
    <GrossWet>24480</GrossWet>
    <IEPort>9405</IEPort>
    <NetWt>24380</NetWt>
    <PackNo>490</PackNo>
    <TradeCountry>KAZ</TradeCountry>
    <TradeMode>0110</TradeMode>
    <TradeName>塔城示范面粉有限公司</TradeName>
    <TrafMode>4</TrafMode>
    <TransMode>1</TransMode>
    <WrapType>06</WrapType>
    <TradeCoScc>91654201MA0000017X</TradeCoScc>
    <OverseasConsignorEname>SAMPLE GRAIN LLP</OverseasConsignorEname>
  </DecHead>
  <DecLists>
    <DecList>
      <CodeTS>1001990001</CodeTS>
      <GName>小麦</GName>
      <GNo>1</GNo>
      <OriginCountry>KAZ</OriginCountry>
      <TradeCurr>USD</TradeCurr>
      <DeclTotal>7165.23</DeclTotal>
      <GQty>24.38</GQty>
      <FirstQty>24380</FirstQty>
      <GUnit>070</GUnit>
      <FirstUnit>035</FirstUnit>
      <DestinationCountry>CHN</DestinationCountry>
      <CiqCode>101</CiqCode>
    </DecList>
  </DecLists>
  <DecSign>
    <ClientSeqNo>202611030000000017</ClientSeqNo>
  </DecSign>
</DecMessage>
