<?xml version="1.0" encoding="UTF-8"?>
<!-- A model-written ePhyto for the demonstration. The demo replaces the date of issue with the present day. -->
<rsm:SPSCertificate xmlns:rsm="urn:un:unece:uncefact:data:standard:SPSCertificate:17"
    xmlns:ram="urn:un:unece:uncefact:data:standard:ReusableAggregateBusinessInformationEntity:21"
    xmlns:udt="urn:un:unece:uncefact:data:standard:UnqualifiedDataType:21">
  <rsm:SPSExchangedDocument>
    <ram:Name>Фитосанитарный сертификат</ram:Name>
    <ram:ID>0702/4711</ram:ID>
    <ram:TypeCode>851</ram:TypeCode>
    <ram:StatusCode>70</ram:StatusCode>
    <ram:IssueDateTime>
      <udt:DateTimeString>2026-11-20T09:30:00+05:00</udt:DateTimeString>
    </ram:IssueDateTime>
    <ram:IssuerSPSParty>
      <ram:Name>Инспекция по карантину растений, область Абай</ram:Name>
    </ram:IssuerSPSParty>
    <ram:IncludedSPSNote>
      <ram:Subject>ADEDL</ram:Subject>
      <ram:Content languageID="en">The consignment was inspected and found free of Tilletia controversa.</ram:Content>
    </ram:IncludedSPSNote>
  </rsm:SPSExchangedDocument>
  <rsm:SPSConsignment>
    <ram:ConsignorSPSParty>
      <ram:Name>Astyk Agro LLP</ram:Name>
    </ram:ConsignorSPSParty>
    <ram:ConsigneeSPSParty>
      <ram:Name>Tacheng Flour Mill</ram:Name>
    </ram:ConsigneeSPSParty>
    <ram:ExportSPSCountry>
      <ram:ID>KZ</ram:ID>
      <ram:Name/>
    </ram:ExportSPSCountry>
    <ram:ImportSPSCountry>
      <ram:ID>CN</ram:ID>
      <ram:Name/>
    </ram:ImportSPSCountry>
    <ram:IncludedSPSConsignmentItem>
      <ram:IncludedSPSTradeLineItem>
        <ram:SequenceNumeric>1</ram:SequenceNumeric>
        <ram:Description languageID="ru">Пшеница мягкая</ram:Description>
        <ram:Description languageID="en">Soft wheat</ram:Description>
        <ram:ScientificName>Triticum aestivum</ram:ScientificName>
        <ram:NetWeightMeasure unitCode="KGM">75000</ram:NetWeightMeasure>
        <ram:ApplicableSPSClassification>
          <ram:SystemName>HS</ram:SystemName>
          <ram:ClassCode>1001990000</ram:ClassCode>
          <ram:ClassName/>
        </ram:ApplicableSPSClassification>
      </ram:IncludedSPSTradeLineItem>
    </ram:IncludedSPSConsignmentItem>
  </rsm:SPSConsignment>
</rsm:SPSCertificate>
