<?xml version="1.0" encoding="UTF-8"?>
<!-- Model-written example: China's export declaration. Companies and numbers are invented. -->
<DecMessage xmlns="http://www.chinaport.gov.cn/dec">
  <DecHead>
    <IEFlag>E</IEFlag>
    <BillNo>CMR-CN-731009</BillNo>
    <ContrNo>TM-AA-2026-3</ContrNo>
    <CustomMaster>9405</CustomMaster>
    <CutMode>101</CutMode>
    <GrossWet>17952</GrossWet>
    <IEPort>9405</IEPort>
    <NetWt>17600</NetWt>
    <PackNo>2</PackNo>
    <TradeCountry>KAZ</TradeCountry>
    <TradeMode>0110</TradeMode>
    <TradeName>Tacheng Machinery</TradeName>
    <TrafMode>4</TrafMode>
    <TransMode>3</TransMode>
    <EntryType>M</EntryType>
    <TradeCoScc>91654200MA7700009X</TradeCoScc>
    <TradeAreaCode>KAZ</TradeAreaCode>
    <OverseasConsigneeEname>Abai Agro</OverseasConsigneeEname>
  </DecHead>
  <DecLists>
    <DecList>
      <CodeTS>8429510000</CodeTS>
      <DeclPrice>31500</DeclPrice>
      <GModel>1|0|轮式|额定载重3吨</GModel>
      <GName>轮式前铲装载机</GName>
      <GNo>1</GNo>
      <OriginCountry>KAZ</OriginCountry>
      <TradeCurr>USD</TradeCurr>
      <DeclTotal>63000</DeclTotal>
      <GQty>2</GQty>
      <FirstQty>2</FirstQty>
      <SecondQty>17600</SecondQty>
      <GUnit>001</GUnit>
      <FirstUnit>001</FirstUnit>
      <SecondUnit>035</SecondUnit>
      <DestinationCountry>CHN</DestinationCountry>
    </DecList>
  </DecLists>
  <DecContainers>
    <Container>
      <ContainerId>CNTU3001092</ContainerId>
    </Container>
  </DecContainers>
</DecMessage>
